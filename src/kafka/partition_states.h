// A partition's leader, replicas and ISR, reported so that Kafka's tools agree with `walrus-cli status`: a partition is
// under-replicated while any of its segments has fewer replicas on running nodes than the replication factor, and has
// no leader while too few replicas are up to write to it. Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "kafka_protocol/metadata.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

class PartitionStates {
 public:
  /// Call before of() with each view.
  void follow(const metadata::View& view);
  /// The leader is that of the open segment, or -1.
  MetadataResponse::Partition of(const metadata::View& view, const metadata::PartitionPtr& partition);

 private:
  /// Scanning all segments of a long partition for each request would cost too much.
  struct Cached {
    std::weak_ptr<const metadata::PartitionInfo> partition;
    MetadataResponse::Partition state;
  };
  // The node states for which cache_ is valid.
  std::vector<std::tuple<NodeId, metadata::NodeState, metadata::Version>> nodes_;
  std::unordered_map<PartitionId, Cached> cache_;
};

}  // namespace walrus::kafka
