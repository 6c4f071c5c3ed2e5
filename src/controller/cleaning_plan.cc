#include "controller/cleaning_plan.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "base/limits.h"
#include "controller/deletion/retention.h"
#include "metadata/state/backup/saved_deletions.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/partitions/compaction.h"

namespace walrus::controller {
namespace {

/// Retention leaves only a few shares (see add_boundaries()), so a plan needs more boundaries than this only for a
/// moment after the retention was lowered.
constexpr int kMaxBoundaries = 64;
/// The pause after a failed pass doubles at most this many times, from a second to about 17 minutes.
constexpr std::uint32_t kMaxPauseDoublings = 10;

bool pauses_after_failure(const metadata::Cleaning& cleaning, const PassedTime& time) {
  return cleaning.failures > 0 &&
         time.ms_since(cleaning.ended) < std::uint64_t{1'000} << std::min(cleaning.failures - 1, kMaxPauseDoublings);
}

std::optional<DuePass> due_pass(const metadata::View& view, const metadata::PartitionInfo& partition,
                                const PassedTime& time) {
  const metadata::Cleaning& cleaning = *partition.cleaning;
  if (partition.segments.size() == 1 || pauses_after_failure(cleaning, time)) return std::nullopt;
  if (awaits_confirmed_configs(view, *partition.topic, time)) return std::nullopt;
  const metadata::EffectiveConfigs& configs = partition.topic->effective;
  const Offset limit = metadata::cleanable_end(view, partition);
  const metadata::Version sealed_by = metadata::compaction_limit(view, partition);
  const bool must_be_saved = metadata::retention_awaits_checkpoints(view, *partition.topic);
  DuePass due{.partition = &partition, .dirty_end = partition.segments.front().base};
  std::uint64_t bytes = 0;
  std::uint64_t dirty_bytes = 0;
  bool overdue = false;
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (segment.base >= limit) break;
    if (segment.end == segment.base) continue;
    const std::uint64_t size = std::max<std::uint64_t>(segment.bytes, 1);  // 0: not known
    if (segment.end > cleaning.clean_end) {
      // Its records were written between the command that opened it and the one that opened the next.
      const metadata::Version sealed_at = partition.after(segment).opened().value();
      if (sealed_at > sealed_by || time.ms_since(sealed_at) < configs.min_compaction_lag_ms) break;
      if (must_be_saved && metadata::is_newer_than_checkpoint(view, partition, segment)) break;
      const bool left_unfinished = segment.cleaned();
      overdue = overdue || left_unfinished || time.ms_since(segment.opened().value()) >= configs.max_compaction_lag_ms;
      dirty_bytes += size;
    }
    bytes += size;
    due.dirty_end = segment.end;
  }
  if (bytes == 0 || due.dirty_end < cleaning.clean_end) return std::nullopt;
  const std::uint64_t tombstone_ms = configs.delete_retention_ms + metadata::max_view_age_ms(*partition.topic);
  for (const metadata::Checkpoint& each : cleaning.tombstones) {
    if (time.ms_since(each.index) >= tombstone_ms) due.tombstones_before = each.offset;
  }
  overdue = overdue || due.tombstones_before > partition.start();
  const double ratio = static_cast<double>(dirty_bytes) / static_cast<double>(bytes);
  due.urgency = overdue ? 1 + ratio : ratio;
  return overdue || ratio > configs.min_dirty_ratio ? std::optional(due) : std::nullopt;
}

/// A full disk is no obstacle: it has space that is kept for compaction (storage/volume.h).
bool may_clean(const metadata::NodeInfo& node) {
  return node.serves() ||
         (node.state == metadata::NodeState::kUp && node.degradation == metadata::Degradation::kDiskFull);
}

/// Chooses the node that stores most of the input. Among equals it prefers a node with few passes, and avoids the
/// partition's leader, whose writers would wait. After each failure the next best node tries.
std::optional<NodeId> choose_cleaner(const metadata::View& view, const DuePass& due,
                                     std::map<NodeId, std::size_t>& assigned) {
  std::vector<std::tuple<bool, std::uint64_t, std::size_t, bool, NodeId>> ranked;
  for (const auto& [id, node] : view.nodes()) {
    if (!may_clean(node)) continue;
    std::uint64_t remote_bytes = 0;
    for (const metadata::SegmentInfo& segment : due.partition->segments.local()) {
      if (segment.base < due.dirty_end && !segment.has_replica(id)) remote_bytes += segment.bytes;
    }
    ranked.emplace_back(node.draining || !node.serves(), remote_bytes, assigned[id], id == due.partition->last().leader,
                        id);
  }
  if (ranked.empty()) return std::nullopt;
  std::ranges::sort(ranked);
  const NodeId chosen = std::get<NodeId>(ranked[due.partition->cleaning->failures % ranked.size()]);
  if (assigned[chosen] >= limits::kMaxAssignedPasses) return std::nullopt;
  ++assigned[chosen];
  return chosen;
}

/// Retention deletes whole segments, and a merged segment is as young as its last input. So the boundaries keep a
/// merged segment within its share of the retention: 1/limits::kRetentionShares of the time or the records.
void add_boundaries(const DuePass& due, const PassedTime& time, metadata::CleaningPlan& plan) {
  const metadata::PartitionInfo& partition = *due.partition;
  const metadata::TopicOptions& options = partition.topic->options;
  const auto exceeds = [](std::uint64_t span, std::uint64_t bound) {
    return bound != 0 && span > bound / limits::kRetentionShares;
  };
  const metadata::SegmentInfo* first = &partition.segments.front();
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (segment.base >= due.dirty_end || plan.boundaries_size() == kMaxBoundaries) return;
    const std::uint64_t span_ms =
        time.ms_since(first->opened().value()) - time.ms_since(partition.after(segment).opened().value());
    if (segment.base > first->base &&
        (exceeds(span_ms, options.retention_ms) || exceeds(segment.end - first->base, options.retention_records))) {
      plan.add_boundaries(segment.base.value());
      first = &segment;
    }
  }
}

/// The latest point before which no producer retries a batch any more. Past the dirty end a new leader may have to
/// find unfinished transactions.
metadata::Checkpoint end_of_retries(const DuePass& due, const PassedTime& time) {
  const metadata::PartitionInfo& partition = *due.partition;
  constexpr std::uint64_t kRetryMs = limits::kKafkaProducerRetryTime / std::chrono::milliseconds(1);
  metadata::Checkpoint latest;
  const auto consider = [&](const metadata::Checkpoint& each) {
    if (each.offset > due.dirty_end) return;
    if (each.offset > latest.offset && time.ms_since(each.index) >= kRetryMs) latest = each;
  };
  consider(partition.cleaning->next_producers_from);
  for (const metadata::SegmentInfo& segment : partition.segments) consider({segment.base, segment.opened().value()});
  return latest;
}

metadata::Command begin_pass(const DuePass& due, NodeId cleaner, const PassedTime& time) {
  metadata::Command command;
  metadata::BeginCleaning& begin = *command.mutable_begin_cleaning();
  begin.set_topic_id(due.partition->id.value());
  begin.set_segment_id(due.partition->cleaning->next_id.value());
  begin.set_options_version(due.partition->topic->options_version);
  const metadata::Checkpoint producers_from = end_of_retries(due, time);
  begin.mutable_producers_from()->set_offset(producers_from.offset.value());
  begin.mutable_producers_from()->set_index(producers_from.index);
  metadata::CleaningPlan& plan = *begin.mutable_plan();
  plan.set_cleaner(cleaner.value());
  plan.set_dirty_end(due.dirty_end.value());
  plan.set_tombstones_before(due.tombstones_before.value());
  add_boundaries(due, time, plan);
  return command;
}

}  // namespace

void CleaningPlanner::add(const metadata::PartitionInfo& partition) {
  if (!view_.has(metadata::Feature::kCompaction) || !partition.topic->options.compacted) return;
  const std::optional<metadata::CleaningPass>& pass = partition.cleaning->pass;
  if (!pass) {
    if (const auto found = due_pass(view_, partition, time_)) due_.push_back(*found);
  } else if (const metadata::NodeInfo* node = view_.find_node(pass->cleaner); node != nullptr && may_clean(*node)) {
    ++assigned_[pass->cleaner];
  } else {
    metadata::EndCleaning& end = *commands_.emplace_back().mutable_end_cleaning();
    end.set_topic_id(partition.id.value());
    end.set_began(pass->began);
  }
}

std::vector<metadata::Command> CleaningPlanner::take_commands() {
  std::ranges::sort(due_, std::greater(), &DuePass::urgency);
  for (const DuePass& each : due_) {
    if (const auto cleaner = choose_cleaner(view_, each, assigned_)) {
      commands_.push_back(begin_pass(each, *cleaner, time_));
    }
  }
  return std::move(commands_);
}

}  // namespace walrus::controller
