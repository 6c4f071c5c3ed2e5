#include "metadata/state/nodes/health.h"

#include <algorithm>
#include <limits>
#include <ranges>

#include "metadata.pb.h"

namespace walrus::metadata {
namespace {

std::size_t count_replicas_up(const View& view, const SegmentInfo& segment, const std::set<NodeId>& unreachable = {}) {
  return static_cast<std::size_t>(std::ranges::count_if(segment.replicas, [&](NodeId node) {
    return view.is_up(node) && !unreachable.contains(node) && (segment.sealed() || view.original(segment, node));
  }));
}

std::uint64_t count_groups_behind(const View& view, const PartitionInfo& partition) {
  if (partition.last().base == Offset(0)) return 0;
  const auto is_behind = [&](const auto& group) {
    const bool unused = group.first == kSharedGroup && group.second.offset <= partition.start();  // nobody uses GET
    return !unused && group.second.offset < partition.last().base;
  };
  return static_cast<std::uint64_t>(std::ranges::count_if(*view.groups(partition), is_behind));
}

}  // namespace

bool out_of_reach(const View& view, NodeId from, NodeId to) {
  const NodeInfo* callee = view.find_node(to);
  if (callee == nullptr || callee->serves()) return false;
  if (callee->state == NodeState::kDown) return true;
  const NodeInfo* caller = view.find_node(from);
  return callee->degradation == Degradation::kCutOff && caller != nullptr &&
         caller->degradation == Degradation::kCutOff &&
         std::ranges::any_of(std::views::values(view.nodes()), &NodeInfo::serves);
}

std::uint32_t replicas_up(const View& view, const PartitionInfo& partition) {
  std::size_t fewest = std::numeric_limits<std::uint32_t>::max();
  for (const SegmentInfo& segment : partition.segments.local()) {
    if (!segment.remote()) fewest = std::min(fewest, count_replicas_up(view, segment));
  }
  return static_cast<std::uint32_t>(fewest);
}

std::uint32_t expected_replicas(const View& view, const TopicInfo& topic) {
  const auto members = std::ranges::count_if(std::views::values(view.nodes()),
                                             [](const NodeInfo& node) { return node.state != NodeState::kRemoved; });
  return std::min(topic.replicas_wanted, static_cast<std::uint32_t>(members));
}

bool is_available(const View& view, const PartitionInfo& partition) {
  return count_replicas_up(view, partition.last()) > partition.last().replicas.size() / 2;
}

bool lacks_replicas(const View& view, NodeId node) {
  const auto can_hold = [](const NodeInfo& one) {
    return one.stays() && one.degradation != Degradation::kDiskFull && one.degradation != Degradation::kDiskFailing;
  };
  const auto nodes = static_cast<std::size_t>(std::ranges::count_if(std::views::values(view.nodes()), can_hold));
  for (const auto& bucket : view.buckets()) {
    for (const auto& [name, partition] : bucket.partitions) {
      for (const SegmentInfo& segment : partition->segments.local()) {
        if (segment.has_replica(node) && (segment.sealed() || view.original(segment, node))) continue;
        const std::size_t up = count_replicas_up(view, segment);  // without one there is nothing to copy
        if (up > 0 && up < std::min<std::size_t>(partition->topic->replicas_wanted, nodes)) return true;
      }
    }
  }
  return false;
}

void PartitionHealth::add(const View& view, const PartitionInfo& partition, const std::set<NodeId>& unreachable) {
  const SegmentInfo& open = partition.last();
  const bool has_quorum = count_replicas_up(view, open, unreachable) > open.replicas.size() / 2;
  if (!has_quorum || unreachable.contains(open.leader)) ++unavailable;
  const std::size_t expected = expected_replicas(view, *partition.topic);
  bool lacks_replicas = false;
  remote_bytes += partition.segments.evicted_bytes();
  for (const SegmentInfo& segment : partition.segments.local()) {
    if (segment.remote()) {
      remote_bytes += segment.bytes;
      continue;
    }
    if (!segment.lost()) {
      backlog_bytes += segment.bytes - std::min(segment.bytes, segment.upload ? segment.upload->bytes() : 0);
    }
    const std::size_t missing = expected - std::min(expected, count_replicas_up(view, segment, unreachable));
    lacks_replicas = lacks_replicas || missing > 0;
    if (!segment.lost()) missing_bytes += missing * segment.bytes;
  }
  if (lacks_replicas) ++under_replicated;
  groups_behind += count_groups_behind(view, partition);
}

PartitionHealth judge_topics(const View& view) {
  PartitionHealth health;
  for (const auto& bucket : view.buckets()) {
    for (const auto& [name, partition] : bucket.partitions) health.add(view, *partition, {});
  }
  return health;
}

}  // namespace walrus::metadata
