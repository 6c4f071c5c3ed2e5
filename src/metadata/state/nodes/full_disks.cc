#include "metadata/state/nodes/full_disks.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "metadata/state/nodes/placement.h"

namespace walrus::metadata {
namespace {

bool has_full_disk(const View& view, NodeId id) {
  const NodeInfo* node = view.find_node(id);
  return node != nullptr && node->degradation == Degradation::kDiskFull;
}

std::size_t quorum_of(const PartitionInfo& partition, std::size_t replicas) {
  return std::clamp<std::size_t>(partition.topic->effective.min_insync_replicas, replicas / 2 + 1, replicas);
}

std::unexpected<Error> no_space_on(std::vector<NodeId> nodes, std::string_view purpose) {
  std::ranges::sort(nodes);
  const std::string who = nodes.size() == 1 ? fmt::format("node {} has", nodes.front())
                                            : fmt::format("nodes {} have", fmt::join(nodes, ", "));
  return fail(
      ErrorCode::kDiskFull,
      fmt::format("{} no space {}; trim or delete a topic, or add space. Only more space helps a full --wal-dir", who,
                  purpose));
}

}  // namespace

bool any_disk_is_full(const View& view) {
  return std::ranges::any_of(std::views::keys(view.nodes()), [&](NodeId id) { return has_full_disk(view, id); });
}

Status check_follower_space(const View& view, const PartitionInfo& partition) {
  const SegmentInfo& open = partition.last();
  std::vector<NodeId> full;
  std::ranges::copy_if(open.replicas, std::back_inserter(full),
                       [&](NodeId id) { return id != open.leader && has_full_disk(view, id); });
  const auto usable = std::ranges::count_if(
      open.replicas, [&](NodeId id) { return id == open.leader || (view.is_up(id) && !has_full_disk(view, id)); });
  if (full.empty() || std::cmp_greater_equal(usable, quorum_of(partition, open.replicas.size()))) return {};
  return no_space_on(std::move(full), "for replicas");
}

bool next_segment_has_space(const View& view, const PartitionInfo& partition, std::span<const NodeId> full) {
  const auto next =
      replicas_from(view.nodes(), next_candidates(view, partition, full), partition.topic->replicas_wanted);
  const auto has_space = [&](NodeId id) { return !has_full_disk(view, id) && std::ranges::count(full, id) == 0; };
  return next && has_space(next->front()) &&
         static_cast<std::size_t>(std::ranges::count_if(*next, has_space)) >= quorum_of(partition, next->size());
}

Status check_voter_space(const View& view) {
  if (!view.has(Feature::kDiskStates)) return {};
  std::vector<NodeId> full;
  std::size_t voters = 0;
  for (const auto& [id, node] : view.nodes()) {
    if (!node.voter || node.state == NodeState::kRemoved) continue;
    ++voters;
    if (node.degradation == Degradation::kDiskFull) full.push_back(id);
  }
  if (full.empty() || voters - full.size() > voters / 2) return {};
  return no_space_on(std::move(full), "for new topics, groups or producers");
}

}  // namespace walrus::metadata
