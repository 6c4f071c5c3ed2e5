#include "metadata/state/nodes/health.h"

#include <algorithm>
#include <limits>
#include <ranges>

#include "metadata.pb.h"
#include "metadata/state/backup/lost_records.h"
#include "metadata/state/nodes/full_disks.h"
#include "metadata/state/partitions/sealing.h"

namespace walrus::metadata {
namespace {

constexpr std::string_view kRecoverAdvice =
    "`walrus-cli topic recover <partition> --lose-data` goes on with the records that are left.";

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

/// True if it has added a problem.
bool add_write_problem(const View& view, const PartitionInfo& partition, const std::set<NodeId>& unreachable,
                       Problems& problems) {
  const auto add = [&](std::string_view cause, std::string_view advice) {
    problems.add(ProblemKind::kUnwritable, partition.name, cause, advice);
    return true;
  };
  const SegmentInfo& open = partition.last();
  const std::size_t up = count_replicas_up(view, open, unreachable);
  if (up <= open.replicas.size() / 2 && !end_can_be_found(view, open)) {
    return add("too many of the replicas have lost their disks", kRecoverAdvice);
  }
  if (up <= open.replicas.size() / 2 || unreachable.contains(open.leader)) {
    return add("too few of the replicas are up", "Start the missing nodes, or mend their links.");
  }
  if (up < partition.topic->effective.min_insync_replicas) {
    return add("fewer replicas are up than min.insync.replicas",
               "Start the missing nodes, mend their links, or lower that config.");
  }
  if (check_follower_space(view, partition)) return false;
  return add("too few of the replicas have disk space", kFullDiskAdvice);
}

void add_read_problem(const View& view, const PartitionInfo& partition, const SegmentInfo& segment,
                      Problems& problems) {
  const auto is_gone = [&](NodeId node) { return disk_is_gone(view, segment, node); };
  if (segment.lost()) {
    problems.add(ProblemKind::kUnreadable, partition.name, "no node has one of the segments any more",
                 "`walrus-cli topic describe --segments` shows which. Readers stop there: move their groups past it. A "
                 "trim past "
                 "it also deletes the records before it.");
  } else if (!segment.sealed() && std::ranges::all_of(segment.replicas, is_gone)) {
    problems.add(ProblemKind::kUnreadable, partition.name, "all disks with the open segment are lost", kRecoverAdvice);
  } else {
    problems.add(ProblemKind::kUnreadable, partition.name,
                 "the nodes that hold one of the segments are down or cut off",
                 "Start the missing nodes, or mend their links.");
  }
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

std::uint64_t count_lacking_replicas(const View& view, NodeId node) {
  std::uint64_t lacking = 0;
  const auto can_hold = [](const NodeInfo& one) {
    return one.stays() && one.degradation != Degradation::kDiskFull && one.degradation != Degradation::kDiskFailing;
  };
  const auto nodes = static_cast<std::size_t>(std::ranges::count_if(std::views::values(view.nodes()), can_hold));
  for (const auto& [name, partition] : view.partitions()) {
    for (const SegmentInfo& segment : partition->segments.local()) {
      if (segment.has_replica(node) && (segment.sealed() || view.original(segment, node))) continue;
      if (segment.state == SegmentState::kSealing) continue;
      const std::size_t up = count_replicas_up(view, segment);  // with no replica up there is nothing to copy
      if (up > 0 && up < std::min<std::size_t>(partition->topic->replicas_wanted, nodes)) ++lacking;
    }
  }
  return lacking;
}

void PartitionHealth::add(const View& view, const PartitionInfo& partition, const std::set<NodeId>& unreachable) {
  if (add_write_problem(view, partition, unreachable, problems)) {
    ++unavailable;
  } else if (partition.last().leader == self) {
    led.add(partition.name);
  }
  const SegmentInfo* unreadable = nullptr;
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
    const std::size_t up = count_replicas_up(view, segment, unreachable);
    const bool has_records = !segment.sealed() || segment.end > std::max(segment.base, partition.start());
    if (segment.lost() ||
        (up == 0 && has_records && !(segment.sealed() && segment.fully_uploaded()) && unreadable == nullptr)) {
      unreadable = &segment;
    }
    const std::size_t missing = expected - std::min(expected, up);
    lacks_replicas = lacks_replicas || missing > 0;
    if (!segment.lost()) missing_bytes += missing * segment.bytes;
  }
  if (lacks_replicas) ++under_replicated;
  if (unreadable != nullptr) add_read_problem(view, partition, *unreadable, problems);
  if (lost_records_of(view, partition) != nullptr) {
    problems.add(ProblemKind::kUnreadable, partition.name,
                 "objects of the bucket are missing or damaged, and no node has their records",
                 "Put the objects back, or give the records up: `walrus-cli bucket checkpoint` names their offsets.");
  }
  groups_behind += count_groups_behind(view, partition);
}

PartitionHealth judge_topics(const View& view, NodeId self, const std::set<NodeId>& unreachable) {
  PartitionHealth health{.self = self};
  for (const auto& [name, partition] : view.partitions()) health.add(view, *partition, unreachable);
  return health;
}

}  // namespace walrus::metadata
