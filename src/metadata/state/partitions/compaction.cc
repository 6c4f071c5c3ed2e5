#include "metadata/state/partitions/compaction.h"

#include <algorithm>

namespace walrus::metadata {

std::uint64_t max_view_age_ms(const TopicInfo& topic) {
  constexpr std::uint64_t kShortestMs = 1'000;
  return std::max(kShortestMs, topic.effective.delete_retention_ms / 16);
}

Offset cleanable_end(const View& view, const PartitionInfo& partition) {
  const SegmentId floor = view.transaction_floor(partition).value_or(partition.last().id);
  const auto stop = std::find_if(partition.segments.begin(), partition.segments.end() - 1,
                                 [&](const SegmentInfo& each) { return each.lost() || each.number() >= floor; });
  return stop->base;
}

}  // namespace walrus::metadata
