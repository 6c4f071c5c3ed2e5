#include "stats/tolerance.h"

#include <algorithm>

#include "metadata/state/nodes/racks.h"

namespace walrus::stats {
namespace {

bool can_append(const metadata::NodeInfo& node) {
  return node.degradation != metadata::Degradation::kDiskFull &&
         node.degradation != metadata::Degradation::kDiskFailing;
}

}  // namespace

ToleranceCount::ToleranceCount(const metadata::View& view) : view_(view) {
  const bool has_racks = metadata::has_racks(view.nodes());
  std::size_t voters = 0;
  std::vector<const metadata::NodeInfo*> working;
  for (const auto& [id, node] : view.nodes()) {
    if (has_racks && view.is_up(id)) is_vital_.emplace(node.rack, false);
    if (!node.voter) continue;
    ++voters;
    if (view.is_up(id) && node.degradation != metadata::Degradation::kDiskFailing) working.push_back(&node);
  }
  tolerance_.nodes = tolerance_.voters = require(working, voters / 2 + 1);
}

void ToleranceCount::add(const metadata::PartitionInfo& partition) {
  estimate_.add(partition);
  std::uint64_t spare = UINT64_MAX;
  std::vector<const metadata::NodeInfo*> working;
  for (const metadata::SegmentInfo& segment : partition.segments.local()) {
    const bool has_records = segment.end > std::max(segment.base, partition.start());
    if (segment.sealed() && (!has_records || segment.lost() || segment.fully_uploaded())) continue;
    working.clear();
    for (const NodeId id : segment.replicas) {
      if (!view_.is_up(id)) continue;
      const metadata::NodeInfo* const node = view_.find_node(id);
      if (segment.sealed() || (view_.original(segment, id) && can_append(*node))) working.push_back(node);
    }
    const std::size_t quorum =
        std::max<std::size_t>(segment.replicas.size() / 2 + 1, partition.topic->effective.min_insync_replicas);
    spare = std::min(spare, require(working, segment.sealed() ? 1 : quorum));
  }
  tolerance_.nodes = std::min(tolerance_.nodes, spare);
  if (spare == 0) ++tolerance_.partitions_at_risk;
}

std::uint64_t ToleranceCount::require(const std::vector<const metadata::NodeInfo*>& nodes, std::size_t needed) {
  const std::size_t spare = nodes.size() - std::min(nodes.size(), needed);
  for (auto& [rack, is_vital] : is_vital_) {
    is_vital = is_vital || static_cast<std::size_t>(std::ranges::count(nodes, rack, &metadata::NodeInfo::rack)) > spare;
  }
  return spare;
}

health::Tolerance ToleranceCount::result() const {
  health::Tolerance tolerance = tolerance_;
  for (const auto& [rack, is_vital] : is_vital_) {
    (is_vital ? tolerance.vital_racks : tolerance.racks).push_back(rack.empty() ? "(none)" : rack);
  }
  for (const auto& [id, node] : view_.nodes()) {
    const auto moves = view_.is_up(id) ? estimate_.without(id) : std::nullopt;
    if (moves && moves->fitting < moves->bytes) tolerance.too_large.push_back(id.value());
  }
  return tolerance;
}

}  // namespace walrus::stats
