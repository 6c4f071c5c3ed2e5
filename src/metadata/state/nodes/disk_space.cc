#include "metadata/state/nodes/disk_space.h"

#include <algorithm>
#include <ranges>

namespace walrus::metadata {

double disk_weight(const View& view, NodeId node) {
  const DiskUses& uses = view.disk_uses();
  if (const auto own = uses.find(node); own != uses.end()) return static_cast<double>(own->second.size_bytes);
  std::uint64_t average = 0;
  for (const auto& [id, use] : uses) average += use.size_bytes / uses.size();
  return static_cast<double>(std::max<std::uint64_t>(average, 1));
}

std::size_t count_lasting_nodes(const View& view) {
  const auto lasts = [](const NodeInfo& node) { return node.state != NodeState::kRemoved && !node.draining; };
  return static_cast<std::size_t>(std::ranges::count_if(std::views::values(view.nodes()), lasts));
}

void MoveEstimate::add(const PartitionInfo& partition) {
  std::vector<NodeId> replicas;
  for (const SegmentInfo& segment : partition.segments.local()) {
    replicas = segment.replicas;
    std::ranges::sort(replicas);
    bytes_[replicas] +=
        static_cast<double>(segment.sealed() ? segment.bytes : partition.topic->effective.segment_bytes);
  }
}

std::optional<MoveEstimate::Moves> MoveEstimate::without(NodeId node) const {
  double held = 0;
  double moving = 0;
  std::map<NodeId, double> may_take;  // of those, what each other node does not hold yet
  for (const auto& [replicas, bytes] : bytes_) {
    if (!std::ranges::binary_search(replicas, node)) continue;
    held += bytes;
    bool moves = false;
    for (const auto& [id, other] : view_.nodes()) {
      if (!other.stays() || std::ranges::binary_search(replicas, id)) continue;
      may_take[id] += bytes;
      moves = true;
    }
    if (moves) moving += bytes;
  }
  if (moving == 0) return Moves();
  const DiskUses& uses = view_.disk_uses();
  if (!uses.contains(node)) return std::nullopt;
  const double scale = std::min(1.0, static_cast<double>(uses.at(node).used_bytes) / held);
  const auto bytes = static_cast<std::uint64_t>(scale * moving);
  std::uint64_t fitting = 0;
  for (const auto& [id, most] : may_take) {
    if (!uses.contains(id)) return std::nullopt;
    const std::uint64_t limit = uses.at(id).size_bytes / 100 * (100 - kPercentLeftByMoves);
    fitting += std::min(static_cast<std::uint64_t>(scale * most) + 1, limit - std::min(limit, uses.at(id).used_bytes));
  }
  return Moves{bytes, std::min(bytes, fitting)};
}

}  // namespace walrus::metadata
