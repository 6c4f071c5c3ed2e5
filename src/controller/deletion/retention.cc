#include "controller/deletion/retention.h"

#include <fmt/core.h>

#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/saved_deletions.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/nodes/full_disks.h"

namespace walrus::controller {
namespace {

/// The content of the later sealed segments, without lost ones.
struct LaterContent {
  std::uint64_t bytes = 0;
  std::uint64_t records = 0;
};

/// One trim removes at most this many segments, so that planning it costs little however many segments a partition has.
constexpr std::size_t kMaxTrimmedSegments = 2'000;

bool is_due(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment, const PassedTime& time,
            const LaterContent& later) {
  const metadata::TopicOptions& options = partition.topic->options;
  // The command that opens a segment has sealed the one before it.
  const metadata::Version sealed_at = partition.after(segment).opened().value();
  if (options.retention_ms != 0 && time.ms_since(sealed_at) > options.retention_ms) return true;
  if (const auto& backlog = partition.backlog; backlog && options.retention_ms != 0) {
    const auto age = backlog->age_of(segment, options.retention_ms);
    if (age && *age + time.ms_since(backlog->version) > options.retention_ms) return true;
  }
  if (options.retention_bytes != 0 && later.bytes >= options.retention_bytes) return true;
  return options.retention_records != 0 && later.records >= options.retention_records;
}

struct DueRecords {
  std::optional<Offset> before = {};
  const metadata::SegmentInfo* unsaved = nullptr;  ///< the next segment, if it is due and waits for a checkpoint
};

DueRecords find_due(const metadata::View& view, const metadata::PartitionInfo& partition, const PassedTime& time) {
  if (partition.topic->options.retains_all() || awaits_confirmed_configs(view, *partition.topic, time)) return {};
  const bool must_be_saved = metadata::retention_awaits_checkpoints(view, *partition.topic);
  const Offset limit = metadata::retention_limit(view, partition);
  const auto evicted = partition.segments.evicted();
  LaterContent later{.bytes = partition.segments.evicted_bytes(),
                     .records = evicted.end()->base - evicted.begin()->base};
  for (const metadata::SegmentInfo& segment : partition.segments.local()) {
    if (!segment.sealed() || segment.lost()) continue;
    later.bytes += segment.bytes;
    later.records += segment.end - segment.base;
  }
  std::optional<Offset> before;
  std::size_t due = 0;
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (!segment.sealed() || due == kMaxTrimmedSegments) break;
    if (segment.lost()) continue;  // it has no files, and is no reason to delete other segments
    later.bytes -= segment.bytes;
    later.records -= segment.end - segment.base;
    if (segment.end == segment.base) continue;
    if (segment.end > limit || !is_due(partition, segment, time, later)) break;
    if (must_be_saved && metadata::is_newer_than_checkpoint(view, partition, segment)) return {before, &segment};
    before = segment.end;
    ++due;
  }
  return {before};
}

/// Failovers leave empty segments in an idle partition, and no later records would ever take them along.
bool begins_with_old_empty_segment(const metadata::View& view, const metadata::PartitionInfo& partition,
                                   const PassedTime& time) {
  const metadata::SegmentInfo& first = partition.segments.front();
  const std::uint64_t retention_ms = partition.topic->options.retention_ms;
  if (retention_ms == 0 || !first.sealed() || first.end != first.base || !partition.topic->mirror.empty()) return false;
  return view.transaction_floor(partition) != first.id &&
         time.ms_since(partition.after(first).opened().value()) > retention_ms;
}

metadata::Command trim_command(const metadata::PartitionInfo& partition, Offset before) {
  metadata::Command command;
  command.mutable_trim_topic()->set_topic_id(partition.id.value());
  command.mutable_trim_topic()->set_before(before.value());
  return command;
}

}  // namespace

bool awaits_confirmed_configs(const metadata::View& view, const metadata::TopicInfo& topic, const PassedTime& time) {
  return metadata::has_unconfirmed_configs(view, topic) &&
         time.ms_since(topic.options_version) < metadata::kUnconfirmedConfigsMs && !metadata::any_disk_is_full(view);
}

void report_unconfirmed_configs(const metadata::View& view, NodeId leader, const PassedTime& time, Problems& problems) {
  for (const auto& [id, promotion] : view.mirrors().last_promotions) {
    const metadata::TopicPtr topic = view.find_topic(id);
    if (!topic || (topic->options.retains_all() && !topic->options.compacted)) continue;
    if (!awaits_confirmed_configs(view, *topic, time)) continue;
    for (std::uint32_t index = 0; index < topic->partitions; ++index) {
      const metadata::PartitionPtr partition = view.find_partition(*topic, index);
      if (partition->last().leader != leader) continue;
      problems.add(ProblemKind::kConfigsUnconfirmed, partition->name,
                   "retention and compaction wait for an hour after a forced promotion",
                   "The source may have changed the configs at the last moment. Check them with `walrus-cli topic "
                   "describe`, and set one with `walrus-cli topic alter`, which ends the wait.");
    }
  }
}

std::optional<metadata::Command> plan_trim(const metadata::View& view, const metadata::PartitionInfo& partition,
                                           const PassedTime& time) {
  // An unfinished transaction may have kept segments whose records were deleted by offset.
  const metadata::SegmentInfo& first = partition.segments.front();
  const bool left_over = first.sealed() && first.base < partition.first_kept && first.end <= partition.first_kept;
  const auto before = left_over ? partition.first_kept : find_due(view, partition, time).before;
  if (before && view.stable_base(partition) > first.base) return trim_command(partition, *before);
  if (begins_with_old_empty_segment(view, partition, time)) return trim_command(partition, first.end);
  return std::nullopt;
}

std::string trim_text(const metadata::PartitionInfo& partition, const metadata::TrimTopic& trim) {
  if (Offset(trim.before()) <= partition.start()) return {};
  return fmt::format("topic {}: retention has deleted the offsets {} to {}", partition.name, partition.start(),
                     trim.before() - 1);
}

bool needs_checkpoint_request(const metadata::View& view, const metadata::PartitionInfo& partition,
                              const PassedTime& time) {
  if (partition.topic->deleted_at != 0 && partition.index == 0 && metadata::why_nothing_waits(view).empty()) {
    const metadata::DeletionHold hold = metadata::hold_on_deletion(view, *partition.topic);
    if (!hold.open_transaction && view.backup().state.last_requested() < hold.checkpoint_after) return true;
  }
  if (!metadata::retention_awaits_checkpoints(view, *partition.topic)) return false;
  if (partition.topic->options.compacted && partition.topic->options_version > view.backup().state.last_complete()) {
    return view.backup().state.last_requested() < partition.topic->options_version;
  }
  const metadata::SegmentInfo* const segment = find_due(view, partition, time).unsaved;
  return segment != nullptr && segment->opened().value() < partition.topic->options_version &&
         view.backup().state.last_requested() < partition.after(*segment).opened().value();
}

std::optional<metadata::Command> plan_deletion(const metadata::View& view, const metadata::PartitionInfo& partition) {
  const metadata::TopicInfo& topic = *partition.topic;
  if (topic.deleted_at == 0 || partition.index != 0 || metadata::deletion_awaits_checkpoint(view, topic)) {
    return std::nullopt;
  }
  return metadata::completed_deletion(view, topic.id, topic.deleted_at);
}

std::optional<FutureSegment> find_future(const metadata::PartitionInfo& partition, std::int64_t now_ms) {
  constexpr std::int64_t kMinAheadMs = 60'000;
  if (partition.topic->options.retention_ms == 0 || partition.segments.size() < 2) return std::nullopt;
  const metadata::SegmentInfo& newest = partition.segments[partition.segments.size() - 2];
  const std::int64_t ahead_ms = newest.latest_ms - now_ms;
  return ahead_ms >= kMinAheadMs ? std::optional(FutureSegment{partition.name, newest.id, ahead_ms}) : std::nullopt;
}

}  // namespace walrus::controller
