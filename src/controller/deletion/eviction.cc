#include "controller/deletion/eviction.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "base/limits.h"
#include "metadata/state/feature_level.h"

namespace walrus::controller {
namespace {

constexpr std::size_t kEvictionsAtATime = 500;
// A node before Feature::kProducerSnapshots learns its producers from this much of the log, unless that is evicted.
constexpr std::uint64_t kOldWindowRecords = 65'536;
constexpr std::size_t kOldWindowSegments = 64;

std::vector<Evictable> evictable_of(const metadata::View& view, const metadata::PartitionInfo& partition,
                                    const PassedTime& time) {
  constexpr std::uint64_t kRetryMs = limits::kKafkaProducerRetryTime / std::chrono::milliseconds(1);
  std::vector<Evictable> found;
  if (!partition.topic->effective.remote_storage || partition.topic->effective.remote_copy_disabled) return found;
  const metadata::SegmentList& segments = partition.segments;
  const Offset stable = view.stable_base(partition);
  std::uint64_t later_bytes = 0;
  const std::size_t evicted = segments.evicted().size();
  for (std::size_t i = segments.size() - 1; i-- > 0; later_bytes += segments[i].bytes) {
    if (evicted > 0 && i + 1 == segments.cleaned().size() + evicted) {  // skips all evicted segments in one step
      i = segments.cleaned().size();
      later_bytes += segments.evicted_bytes() - segments[i].bytes;
    }
    const metadata::SegmentInfo& segment = segments[i];
    if (segment.evicted || !segment.evictable() || segment.base >= stable) continue;
    const std::uint64_t age_ms = time.ms_since(segments[i + 1].opened().value());
    const bool in_window = !view.has(metadata::Feature::kProducerSnapshots) &&
                           partition.last().base - segment.end < kOldWindowRecords &&
                           segments.size() - 1 - i <= kOldWindowSegments;
    if (!in_window || age_ms >= kRetryMs) found.push_back({partition.id, &segment, age_ms, later_bytes});
  }
  return found;
}

}  // namespace

void EvictionPlanner::add(const metadata::PartitionInfo& partition) {
  const auto ms = partition.topic->effective.local_retention_ms;
  const auto bytes = partition.topic->effective.local_retention_bytes;
  const bool has_retention = goals_.local_retention && (ms || bytes);
  if (!has_retention && goals_.excess_bytes == 0) return;
  for (const Evictable& each : evictable_of(view_, partition, time_) | std::views::reverse) {
    const bool due =
        (ms && std::cmp_greater_equal(each.age_ms, *ms)) || (bytes && std::cmp_greater_equal(each.later_bytes, *bytes));
    if (has_retention && due && due_.size() < kEvictionsAtATime) due_.push_back(each);
    if (goals_.excess_bytes == 0 || !each.segment->has_replica(goals_.node)) continue;
    oldest_.emplace(each.segment->epoch, each);
    if (oldest_.size() > kEvictionsAtATime) oldest_.erase(std::prev(oldest_.end()));
  }
}

std::vector<Evictable> EvictionPlanner::chosen() const {
  std::vector<Evictable> chosen = due_;
  std::uint64_t bytes = goals_.excess_bytes;
  for (auto at = oldest_.begin(); at != oldest_.end() && bytes > 0; ++at) {
    chosen.push_back(at->second);
    bytes -= std::min(bytes, at->second.segment->bytes);
  }
  return chosen;
}

}  // namespace walrus::controller
