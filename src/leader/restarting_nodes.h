// The nodes that have announced their stop a short while ago, and do not serve again yet. Most of them come back, so
// idle partitions keep their replicas there. Loop thread only.
#pragma once

#include <map>
#include <vector>

#include "io/loop.h"
#include "metadata/state/view.h"

namespace walrus::leader {

class RestartingNodes {
 public:
  explicit RestartingNodes(io::Duration grace) : grace_(grace) {}

  void observe(const metadata::View& view, io::TimePoint now) {
    nodes_.clear();
    for (const auto& [id, node] : view.nodes()) {
      const bool stopping =
          node.state == metadata::NodeState::kUp && node.degradation == metadata::Degradation::kStopping;
      if (stopping) seen_stopping_[id] = now;
      if (node.serves()) seen_stopping_.erase(id);
      const auto seen = seen_stopping_.find(id);
      if (seen != seen_stopping_.end() && now - seen->second <= grace_) nodes_.push_back(id);
    }
  }
  const std::vector<NodeId>& nodes() const { return nodes_; }

 private:
  const io::Duration grace_;
  std::map<NodeId, io::TimePoint> seen_stopping_;
  std::vector<NodeId> nodes_;
};

}  // namespace walrus::leader
