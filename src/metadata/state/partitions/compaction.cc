#include "metadata/state/partitions/compaction.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <string_view>

#include "base/limits.h"
#include "metadata/state/partitions/topic_settings.h"

namespace walrus::metadata {
namespace {

template <class Number>
Number valid_config(const TopicInfo& topic, std::string_view name, Number min, Number otherwise) {
  const std::string_view text = config_of(topic, name);
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() && number >= min ? number : otherwise;
}

std::uint64_t long_config(const TopicInfo& topic, std::string_view name, std::int64_t min, std::int64_t otherwise) {
  return static_cast<std::uint64_t>(valid_config(topic, name, min, otherwise));
}

std::uint64_t delete_retention_ms(const TopicInfo& topic) {
  return long_config(topic, "delete.retention.ms", 0, limits::kDeleteRetentionMs);
}

}  // namespace

CompactionConfigs compaction_configs(const TopicInfo& topic) {
  const std::uint64_t segment_bytes =
      long_config(topic, "segment.bytes", limits::kMinSegmentBytes, limits::kSegmentBytes);
  const std::uint64_t retained = topic.options.retention_bytes;
  return {.delete_retention_ms = delete_retention_ms(topic),
          .min_lag_ms = long_config(topic, "min.compaction.lag.ms", 0, 0),
          .max_lag_ms = long_config(topic, "max.compaction.lag.ms", 1, std::numeric_limits<std::int64_t>::max()),
          .min_dirty_ratio = valid_config(topic, "min.cleanable.dirty.ratio", 0.0, limits::kMinDirtyRatio),
          .merged_bytes = std::min({limits::kCleanedSegmentBytes, segment_bytes,
                                    retained != 0 ? retained / limits::kRetentionShares : segment_bytes})};
}

std::uint64_t max_view_age_ms(const TopicInfo& topic) {
  constexpr std::uint64_t kShortestMs = 1'000;
  return std::max(kShortestMs, delete_retention_ms(topic) / 16);
}

Offset cleanable_end(const View& view, const PartitionInfo& partition) {
  const SegmentId floor = view.transaction_floor(partition).value_or(partition.last().id);
  const auto stop = std::find_if(partition.segments.begin(), partition.segments.end() - 1,
                                 [&](const SegmentInfo& each) { return each.lost() || each.number() >= floor; });
  return stop->base;
}

}  // namespace walrus::metadata
