#include "kafka/partition_states.h"

#include <algorithm>
#include <utility>

#include "kafka/brokers.h"
#include "kafka/partitions.h"
#include "metadata/state/nodes/health.h"

namespace walrus::kafka {
namespace {

constexpr std::size_t kFewSegments = 32;

bool is_in_sync(const metadata::View& view, const metadata::SegmentInfo& open, NodeId node) {
  return open.has_replica(node) && view.is_up(node) && view.original(open, node);
}

/// Returns exactly `wanted` nodes, even while the open segment has more or fewer replicas: tools take the length of the
/// list for the replication factor, and Terraform fails if it differs between partitions. Replicas that are not in sync
/// are left out first, and nodes that are down are added first.
std::vector<NodeId> wanted_replicas(const metadata::View& view, const metadata::SegmentInfo& open, std::size_t wanted) {
  std::vector<NodeId> replicas = open.replicas;
  while (replicas.size() > wanted) {
    const auto behind = std::ranges::find_if(replicas, [&](NodeId node) { return !is_in_sync(view, open, node); });
    replicas.erase(behind != replicas.end() ? behind : replicas.end() - 1);
  }
  for (const metadata::NodeState state : {metadata::NodeState::kDown, metadata::NodeState::kUp}) {
    for (const auto& [id, node] : view.nodes()) {
      if (replicas.size() < wanted && node.state == state && !open.has_replica(id)) replicas.push_back(id);
    }
  }
  return replicas;
}

MetadataResponse::Partition compute_partition_state(const metadata::View& view,
                                                    const metadata::PartitionInfo& partition) {
  const metadata::SegmentInfo& open = partition.last();
  const std::size_t wanted = metadata::expected_replicas(view, *partition.topic);
  const std::vector<NodeId> replicas = wanted_replicas(view, open, wanted);
  std::vector<NodeId> in_sync = replicas;
  std::erase_if(in_sync, [&](NodeId node) { return !is_in_sync(view, open, node); });
  const std::size_t live_replicas = metadata::replicas_up(view, partition);
  if (live_replicas < wanted && in_sync.size() == wanted) {
    // Older segments are under-replicated. Prefer to keep the followers that have all segments in the ISR.
    (void)std::partition(in_sync.begin() + 1, in_sync.end(), [&](NodeId node) {
      return std::ranges::all_of(partition.segments.local(), [&](const auto& each) { return each.has_replica(node); });
    });
    in_sync.resize(std::min(std::max<std::size_t>(live_replicas, 1), wanted - 1));
  }
  MetadataResponse::Partition state{.index = static_cast<std::int32_t>(partition.index),
                                    .leader_epoch = leader_epoch(partition)};
  if (metadata::is_available(view, partition)) {
    state.leader = broker_id(open.leader);
  } else {
    state.error = KafkaError::kLeaderNotAvailable;
  }
  for (const NodeId node : in_sync) state.in_sync.push_back(broker_id(node));
  for (const NodeId node : replicas) {
    state.replicas.push_back(broker_id(node));
    if (!view.is_up(node)) state.offline.push_back(broker_id(node));
  }
  return state;
}

}  // namespace

void PartitionStates::follow(const metadata::View& view) {
  decltype(nodes_) nodes;
  for (const auto& [id, node] : view.nodes()) nodes.emplace_back(id, node.state, node.incarnation);
  if (nodes != nodes_ || (!cache_.empty() && cache_.size() > view.partition_count())) cache_.clear();
  nodes_ = std::move(nodes);
}

MetadataResponse::Partition PartitionStates::of(const metadata::View& view, const metadata::PartitionPtr& partition) {
  if (partition->segments.size() <= kFewSegments) return compute_partition_state(view, *partition);
  Cached& cached = cache_[partition->id];
  if (cached.partition.lock() != partition) {
    cached = {.partition = partition, .state = compute_partition_state(view, *partition)};
  }
  return cached.state;
}

}  // namespace walrus::kafka
