#include "controller/deletion/retention.h"

#include <algorithm>
#include <utility>

#include "storage/clamp_timestamps.h"

namespace walrus::controller {
namespace {

/// The content of the later sealed segments, without lost ones.
struct LaterContent {
  std::uint64_t bytes = 0;
  std::uint64_t records = 0;
};

/// How long ago the segments of a partition with retention by time were sealed.
class Ages {
 public:
  Ages(const metadata::PartitionInfo& partition, const PassedTime& time) : partition_(partition), time_(time) {
    if (partition.topic->options.retention_ms == 0) return;
    std::vector<std::int64_t> times_ms;
    std::int64_t newest_ms = 0;
    for (const metadata::SegmentInfo& segment : partition.segments) {
      if (!segment.sealed() || !time.is_older(sealed_at(segment))) break;
      times_ms.push_back(segment.latest_ms);
      if (segment.latest_ms <= time.began_ms()) newest_ms = std::max(newest_ms, segment.latest_ms);
    }
    if (newest_ms == 0) return;
    for (const std::int64_t time_ms : storage::clamp_timestamps(std::move(times_ms), newest_ms)) {
      ages_then_.push_back(static_cast<std::uint64_t>(newest_ms - time_ms));
    }
  }

  /// A lower bound of the segment's age, in milliseconds.
  std::uint64_t of(const metadata::SegmentInfo& sealed) const {
    const std::size_t index = *partition_.segments.position_of(sealed.id);
    return time_.ms_since(sealed_at(sealed)) + (index < ages_then_.size() ? ages_then_[index] : 0);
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
  LaterContent later;
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (!segment.sealed() || segment.lost()) continue;
    later.bytes += segment.bytes;
    later.records += segment.end - segment.base;
  }
  std::optional<Offset> before;
  const Ages ages(partition, time);
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (!segment.sealed()) break;
    if (segment.lost()) continue;  // it has no files, and is no reason to delete other segments
    later.bytes -= segment.bytes;
    later.records -= segment.end - segment.base;
    const bool empty = segment.end == segment.base;
    if (!empty && !is_due(partition.topic->options, segment, ages, later)) break;
    if (!empty) before = segment.end;
  }
  return before;
}

}  // namespace

std::vector<metadata::Command> plan_trims(const metadata::View& view, const PassedTime& time,
                                          std::size_t max_commands) {
  std::vector<metadata::Command> commands;
  for (const auto& bucket : view.buckets()) {
    for (const auto& [name, partition] : bucket.partitions) {
      // An unfinished transaction may have kept segments whose records were deleted by offset.
      const metadata::SegmentInfo& first = partition->segments.front();
      const bool left_over = first.sealed() && first.base < partition->first_kept && first.end <= partition->first_kept;
      const auto before = left_over ? partition->first_kept : trim_before(*partition, time);
      if (!before || view.stable_base(*partition) <= first.base) continue;
      if (commands.size() == max_commands) return commands;
      metadata::TrimTopic& trim = *commands.emplace_back().mutable_trim_topic();
      trim.set_topic_id(partition->id.value());
      trim.set_before(before->value());
    }
  }
  return commands;
}

std::optional<FutureSegment> find_future(const metadata::View& view, std::int64_t now_ms) {
  constexpr std::int64_t kMinAheadMs = 60'000;
  for (const auto& bucket : view.buckets()) {
    for (const auto& [name, partition] : bucket.partitions) {
      if (partition->topic->options.retention_ms == 0 || partition->segments.size() < 2) continue;
      const metadata::SegmentInfo& newest = partition->segments[partition->segments.size() - 2];
      const std::int64_t ahead_ms = newest.latest_ms - now_ms;
      if (ahead_ms >= kMinAheadMs) return FutureSegment{name, newest.id, ahead_ms};
    }
  }
  return std::nullopt;
}

}  // namespace walrus::controller
