// Tracks each node's last heartbeat, and whether it is degraded. Pure: time is an argument. One thread.
#pragma once

#include <optional>
#include <unordered_map>
#include <vector>

#include "base/ids.h"
#include "io/loop.h"
#include "metadata/state/nodes/degradation.h"

namespace walrus::controller {

/// What a node says of its links, as in peer::Heartbeat.
struct LinkReport {
  std::vector<NodeId> unstable = {};
  std::vector<NodeId> crashing = {};
  std::size_t reached = 0;
};

class Liveness {
 public:
  /// A node counts as lost when it has sent no heartbeat for longer than this.
  explicit Liveness(io::Duration suspect_after) : suspect_after_(suspect_after) {}

  /// Forgets all nodes. None of them counts as lost within the next period.
  void reset(io::TimePoint now) {
    since_ = now;
    heard_.clear();
  }
  /// The node is a member. One that has just joined gets a period for its first heartbeat.
  void expect(NodeId node, io::TimePoint now) { expected_since_.try_emplace(node, now); }
  /// `unheard`: the nodes whose heartbeats do not reach `node`.
  void heard(NodeId node, io::TimePoint now, metadata::Degradation degradation = {}, std::vector<NodeId> unheard = {},
             LinkReport links = {});
  /// The node cannot be reached from here, so it counts as silent whatever it sends.
  void forget(NodeId node) { heard_.erase(node); }
  /// LinkReport::reached of a node that is alive, or 0.
  std::size_t reached_by(NodeId node, io::TimePoint now) const {
    return alive(node, now) ? heard_.at(node).links.reached : 0;
  }

  /// A heartbeat has arrived since reset(), and not too long ago.
  bool alive(NodeId node, io::TimePoint now) const {
    const auto it = heard_.find(node);
    return it != heard_.end() && now - it->second.at <= suspect_after_;
  }
  /// No heartbeat for too long, counted from reset() or the first expect() for a node that has sent none.
  bool lost(NodeId node, io::TimePoint now) const;
  /// What the node reported last, or that it is cut off or unstable; nothing while that is not known. Slowness counts
  /// only while a minority reports it: if most nodes are slow, the rest would be slow too once they had all the load.
  std::optional<metadata::Degradation> degradation(NodeId node, io::TimePoint now) const;

 private:
  struct Heard {
    io::TimePoint at;
    io::TimePoint steady_since;  // without a gap between its heartbeats
    metadata::Degradation degradation = {};
    std::vector<NodeId> unheard;
    LinkReport links;
  };

  /// The nodes that have a broken link with `node`, while the heartbeats of both ends arrive here.
  std::vector<NodeId> cut_from(NodeId node, io::TimePoint now) const;
  /// The nodes that are alive and have an unstable link with `node`.
  std::vector<NodeId> unstable_with(NodeId node, io::TimePoint now) const;
  bool keeps_failing(NodeId node, io::TimePoint now) const;
  bool is_recent(const Heard& heard, io::TimePoint now) const { return 2 * (now - heard.at) <= suspect_after_; }
  bool is_steady(const Heard& heard, io::TimePoint now) const;

  io::Duration suspect_after_;
  io::TimePoint since_;
  std::unordered_map<NodeId, io::TimePoint> expected_since_;
  std::unordered_map<NodeId, Heard> heard_;
};

}  // namespace walrus::controller
