#include "kafka/reassignment_progress.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <ranges>
#include <vector>

#include "kafka/brokers.h"
#include "metadata/state/nodes/disk_space.h"
#include "metadata/state/nodes/placement.h"

namespace walrus::kafka {
namespace {

/// The nodes that are next in line for `count` more replicas of the segment.
std::vector<std::int32_t> next_holders(const metadata::View& view, const metadata::SegmentInfo& segment,
                                       std::size_t count) {
  std::vector<std::int32_t> nodes;
  for (const NodeId node : metadata::placement_led_by(view.nodes(), segment.leader)) {
    if (nodes.size() < count && !segment.has_replica(node)) nodes.push_back(broker_id(node));
  }
  // With the id of a node that is down, kafka-topics would no longer count the partition as under-replicated.
  std::ranges::copy(placeholder_ids(count - nodes.size()), std::back_inserter(nodes));
  return nodes;
}

}  // namespace

std::optional<ListPartitionReassignmentsResponse::Partition> find_reassignment(
    const metadata::View& view, const metadata::PartitionInfo& partition) {
  const std::size_t wanted = partition.topic->replicas_wanted;
  const std::size_t possible = std::min(wanted, metadata::count_lasting_nodes(view));
  for (const metadata::SegmentInfo& segment : partition.segments.local()) {
    if (segment.opened().value() >= partition.topic->options_version) break;
    const std::size_t count = segment.replicas.size();
    // A segment without replicas is in the bucket, or lost.
    if (count == 0 || (count >= possible && count <= wanted)) continue;
    ListPartitionReassignmentsResponse::Partition progress{.index = static_cast<std::int32_t>(partition.index)};
    for (const NodeId node : segment.replicas) {
      if (progress.replicas.size() >= wanted) progress.removing.push_back(broker_id(node));
      progress.replicas.push_back(broker_id(node));
    }
    if (count < possible) progress.adding = next_holders(view, segment, possible - count);
    progress.replicas.insert(progress.replicas.end(), progress.adding.begin(), progress.adding.end());
    return progress;
  }
  return std::nullopt;
}

}  // namespace walrus::kafka
