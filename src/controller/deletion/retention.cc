#include "controller/deletion/retention.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/clamp_timestamps.h"

namespace walrus::controller {
namespace {

/// The content of the later sealed segments, without lost ones.
struct LaterContent {
  std::uint64_t bytes = 0;
  std::uint64_t records = 0;
};

/// One trim removes no more, so that planning it costs little however many segments a partition has.
constexpr std::size_t kMaxTrimmedSegments = 2'000;

/// How long ago the first segments of a partition with retention by time were sealed.
class Ages {
 public:
  Ages(const metadata::PartitionInfo& partition, const PassedTime& time) : partition_(partition), time_(time) {
    if (partition.topic->options.retention_ms == 0) return;
    const metadata::SegmentList& segments = partition.segments;
    const auto is_old = [&](const auto& segment) { return segment.sealed() && time.is_older(sealed_at(segment)); };
    const auto old =
        static_cast<std::size_t>(std::partition_point(segments.begin(), segments.end(), is_old) - segments.begin());
    std::vector<std::int64_t> times_ms;
    std::int64_t newest_ms = 0;
    for (std::size_t i = 0; i < old; ++i) {
      if (i == kMaxTrimmedSegments) i = std::max(i, old - kMaxTrimmedSegments);  // the last ones have the newest time
      times_ms.push_back(segments[i].latest_ms);
      if (segments[i].latest_ms <= time.began_ms()) newest_ms = std::max(newest_ms, segments[i].latest_ms);
    }
    if (newest_ms == 0) return;
    for (const std::int64_t time_ms : storage::clamp_timestamps(std::move(times_ms), newest_ms)) {
      ages_then_.push_back(static_cast<std::uint64_t>(newest_ms - time_ms));
    }
  }

  /// A lower bound of the segment's age, in milliseconds.
  std::uint64_t of(const metadata::SegmentInfo& sealed) const {
    const std::size_t index = *partition_.segments.position_of(sealed.id);
    return time_.ms_since(sealed_at(sealed)) +
           (index < std::min(ages_then_.size(), kMaxTrimmedSegments) ? ages_then_[index] : 0);
  }

 private:
  /// The command that opens a segment has sealed the one before it.
  metadata::Version sealed_at(const metadata::SegmentInfo& sealed) const {
    return partition_.after(sealed).opened().value();
  }

  const metadata::PartitionInfo& partition_;
  const PassedTime& time_;
  /// For each segment that was sealed before this node began to count: how much older it is than the newest of them.
  std::vector<std::uint64_t> ages_then_;
};

bool is_due(const metadata::TopicOptions& options, const metadata::SegmentInfo& segment, const Ages& ages,
            const LaterContent& later) {
  if (options.retention_ms != 0 && ages.of(segment) > options.retention_ms) return true;
  if (options.retention_bytes != 0 && later.bytes >= options.retention_bytes) return true;
  return options.retention_records != 0 && later.records >= options.retention_records;
}

std::optional<Offset> trim_before(const metadata::PartitionInfo& partition, const PassedTime& time) {
  if (partition.topic->options.retains_all()) return std::nullopt;
  const auto evicted = partition.segments.evicted();
  LaterContent later{.bytes = partition.segments.evicted_bytes(),
                     .records = evicted.end()->base - evicted.begin()->base};
  for (const metadata::SegmentInfo& segment : partition.segments.local()) {
    if (!segment.sealed() || segment.lost()) continue;
    later.bytes += segment.bytes;
    later.records += segment.end - segment.base;
  }
  std::optional<Offset> before;
  const Ages ages(partition, time);
  std::size_t due = 0;
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (!segment.sealed() || due == kMaxTrimmedSegments) break;
    if (segment.lost()) continue;  // it has no files, and is no reason to delete other segments
    later.bytes -= segment.bytes;
    later.records -= segment.end - segment.base;
    if (segment.end == segment.base) continue;
    if (!is_due(partition.topic->options, segment, ages, later)) break;
    before = segment.end;
    ++due;
  }
  return before;
}

}  // namespace

std::optional<metadata::Command> plan_trim(const metadata::View& view, const metadata::PartitionInfo& partition,
                                           const PassedTime& time) {
  // An unfinished transaction may have kept segments whose records were deleted by offset.
  const metadata::SegmentInfo& first = partition.segments.front();
  const bool left_over = first.sealed() && first.base < partition.first_kept && first.end <= partition.first_kept;
  const auto before = left_over ? partition.first_kept : trim_before(partition, time);
  if (!before || view.stable_base(partition) <= first.base) return std::nullopt;
  metadata::Command command;
  command.mutable_trim_topic()->set_topic_id(partition.id.value());
  command.mutable_trim_topic()->set_before(before->value());
  return command;
}

std::optional<FutureSegment> find_future(const metadata::PartitionInfo& partition, std::int64_t now_ms) {
  constexpr std::int64_t kMinAheadMs = 60'000;
  if (partition.topic->options.retention_ms == 0 || partition.segments.size() < 2) return std::nullopt;
  const metadata::SegmentInfo& newest = partition.segments[partition.segments.size() - 2];
  const std::int64_t ahead_ms = newest.latest_ms - now_ms;
  return ahead_ms >= kMinAheadMs ? std::optional(FutureSegment{partition.name, newest.id, ahead_ms}) : std::nullopt;
}

}  // namespace walrus::controller
