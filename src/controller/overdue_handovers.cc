#include "controller/overdue_handovers.h"

#include <algorithm>
#include <optional>

#include "metadata/state/partitions/changed_partitions.h"
#include "metadata/state/partitions/sealing.h"

namespace walrus::controller {
namespace {

/// The other replicas must be able to go on without the slow leader.
std::optional<NodeId> sound_recoverer(const metadata::View& view, const metadata::SegmentInfo& segment) {
  const auto is_sound = [&](NodeId node) {
    return metadata::can_work_on(view, segment, node) && view.find_node(node)->serves();
  };
  if (2 * std::ranges::count_if(segment.replicas, is_sound) <= std::ssize(segment.replicas)) return std::nullopt;
  return metadata::choose_recoverer(view, segment);
}

}  // namespace

std::vector<metadata::Command> OverdueHandovers::plan(const metadata::View& view, std::size_t max_commands,
                                                      io::TimePoint now) {
  std::vector<metadata::Command> commands;
  for (const auto& [id, node] : view.nodes()) {
    if (!view.is_up(id) || !metadata::is_slowness(node.degradation)) {
      nodes_.erase(id);
      continue;
    }
    Slow& slow = nodes_.try_emplace(id, now, view.version()).first->second;
    if (slow.is_settled || now - slow.since < kTimeout) continue;
    slow.is_settled = true;
    metadata::each_changed_partition(nullptr, view, [&](const auto*, const metadata::PartitionInfo& partition) {
      const metadata::SegmentInfo& last = partition.last();
      if (last.leader != id || last.state != metadata::SegmentState::kOpen || last.epoch.value() > slow.version) return;
      const std::optional<NodeId> recoverer = sound_recoverer(view, last);
      if (!recoverer) return;
      slow.is_settled = false;
      if (commands.size() < max_commands) commands.push_back(metadata::begin_seal(partition, *recoverer));
    });
  }
  return commands;
}

}  // namespace walrus::controller
