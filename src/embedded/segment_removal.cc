#include "embedded/segment_removal.h"

#include <algorithm>

namespace walrus::embedded {

bool is_expired(std::uint64_t age_ms, const catalog::Retention& retention) {
  return retention.time_ms > 0 && age_ms >= retention.time_ms;
}

Offset start_after_retention(std::span<const SegmentUsage> segments, Offset end, const catalog::Retention& retention) {
  std::uint64_t bytes = 0;
  for (const SegmentUsage& segment : segments) bytes += segment.bytes;
  while (segments.size() > 1) {
    const SegmentUsage& oldest = segments[0];
    const Offset next = segments[1].base;
    bytes -= oldest.bytes;
    const bool too_large = retention.bytes > 0 && bytes >= retention.bytes;
    const bool too_many = retention.records > 0 && end - next >= retention.records;
    if (!is_expired(oldest.age_ms, retention) && !too_large && !too_many) break;
    segments = segments.subspan(1);
  }
  return segments[0].base;
}

TrimPlan plan_trim(const TrimFacts& topic, Offset before) {
  using Between = TrimPlan::Between;
  const Offset wanted = std::max(std::min(before, topic.visible_end), topic.start);
  const bool frees_open_segment = wanted == topic.open_end && wanted > topic.open_base && !topic.appending;
  const Between between = frees_open_segment ? Between::kRoll : Between::kSync;
  if (wanted > topic.logged_end) return {std::max(topic.start, topic.logged_end), between, wanted};
  if (frees_open_segment) return {topic.start, Between::kRoll, wanted};
  return {wanted, Between::kNothing, wanted};
}

}  // namespace walrus::embedded
