#include "backup/service/checkpoint_plan.h"

#include <algorithm>
#include <map>
#include <optional>

#include "metadata/state/feature_level.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::backup {
namespace {

/// The latest that is known of the segment.
const metadata::SegmentInfo* latest_of(const metadata::View& now, const metadata::PartitionInfo& partition,
                                       SegmentId id) {
  if (const metadata::SegmentInfo* const listed = partition.segments.find(id)) return listed;
  for (const metadata::PartitionPtr& earlier : now.backup().replaced | std::views::reverse) {
    if (earlier->id == partition.id && earlier->segments.find(id) != nullptr) return earlier->segments.find(id);
  }
  return nullptr;
}

bool has_transactions(const metadata::View& view, PartitionId partition) {
  return view.transactions().partitions.find(partition) != nullptr;
}

std::optional<Offset> cut_of(const metadata::Snapshot::Segment& open, const metadata::PartitionInfo& partition,
                             const metadata::View& now, const metadata::Cuts& cuts) {
  const metadata::SegmentInfo* const segment = latest_of(now, partition, SegmentId(open.id()));
  if (segment == nullptr || segment->lost()) return Offset(open.base());  // trimmed, or given up
  const auto reported = cuts.find({partition.id, Epoch(open.epoch())});
  if (reported != cuts.end()) return segment->sealed() ? std::min(reported->second, segment->end) : reported->second;
  // No cut was reported, as when the leader is gone. Without transactions a later end is as good as the cut.
  const bool any_end = !has_transactions(now, partition.id) || segment->end == segment->base;
  return segment->sealed() && any_end ? std::optional(segment->end) : std::nullopt;
}

/// Returns false if waiting would not help.
bool update_partition(metadata::Snapshot::Topic& frozen, const metadata::PartitionInfo& partition,
                      const metadata::View& now, const metadata::Cuts& cuts, metadata::StoredCheckpoint::Range& range) {
  const metadata::Snapshot::Segment& open = *frozen.segments().rbegin();
  const std::optional<Offset> cut = cut_of(open, partition, now, cuts);
  const Offset start = std::max(partition.start(), Offset(frozen.segments(0).base()));
  std::optional<Offset> gap;
  bool hopeful = cut.has_value();
  for (metadata::Snapshot::Segment& each : *frozen.mutable_segments()) {
    const metadata::SegmentInfo* const segment = latest_of(now, partition, SegmentId(each.id()));
    if (segment == nullptr) continue;  // trimmed
    if (segment->upload) *each.mutable_upload() = *segment->upload;
    if (each.evicted()) each.set_hash(segment->hash);  // a recall may have corrected this hash and the upload's
    if (segment->lost() && &each != &open) each.clear_replicas();
    const Offset end = &each == &open ? cut.value_or(Offset(UINT64_MAX)) : segment->end;
    if (gap || segment->lost() || end <= std::max(start, segment->base) || segment->uploaded_end() >= end) continue;
    gap = segment->uploaded_end();
    hopeful = hopeful && partition.segments.find(segment->id) != nullptr &&
              std::ranges::any_of(segment->replicas, [&](NodeId node) { return now.is_up(node); });
  }
  range.set_start(start.value());
  range.set_end(std::max(start, gap.value_or(cut.value_or(start))).value());
  range.set_behind(gap.has_value());
  return hopeful;
}

bool awaits_producers(const metadata::Snapshot::Topic& frozen, const metadata::PartitionInfo& partition,
                      const metadata::StoredCheckpoint::Range& range) {
  const metadata::Snapshot::Segment& open = *frozen.segments().rbegin();
  if (range.end() == 0 || range.start() < range.end() || SegmentId(open.id()) != partition.last().id) return false;
  return open.upload().objects() == 0 || open.upload().end() < range.end();
}

}  // namespace

CheckpointProgress update_checkpoint(metadata::StoredCheckpoint& checkpoint, const metadata::View& now) {
  const metadata::Cuts cuts = metadata::cuts_of(now);
  CheckpointProgress progress;
  checkpoint.clear_ranges();
  for (metadata::Snapshot::Topic& frozen : *checkpoint.mutable_state()->mutable_topics()) {
    const metadata::PartitionPtr partition = now.find_partition(PartitionId(frozen.id()));
    metadata::StoredCheckpoint::Range& range = *checkpoint.add_ranges();
    range.set_partition(frozen.id());
    range.set_deleted(partition == nullptr);
    const bool hopeful = partition && update_partition(frozen, *partition, now, cuts, range);
    if (hopeful && now.has(metadata::Feature::kProducerSnapshots)) {
      progress.awaits_producers |= awaits_producers(frozen, *partition, range);
    }
    if (!range.behind()) continue;
    ++progress.behind;
    progress.hopeful += hopeful ? 1 : 0;
    if (frozen.has_cleaning() || has_transactions(now, partition->id)) progress.torn.insert(partition->id);
    progress.example = partition->id;
  }
  return progress;
}

bool is_behind_in(const metadata::StoredCheckpoint& checkpoint, std::uint64_t topic) {
  // A checkpoint's ranges are in the order of its partitions.
  for (int i = 0; i < std::min(checkpoint.ranges_size(), checkpoint.state().topics_size()); ++i) {
    const metadata::Snapshot::Topic& partition = checkpoint.state().topics(i);
    if (checkpoint.ranges(i).behind() && (partition.id() == topic || partition.head() == topic)) return true;
  }
  return false;
}

std::expected<void, PartitionId> fall_back(metadata::StoredCheckpoint& checkpoint, const std::set<PartitionId>& torn,
                                           const metadata::StoredCheckpoint& last_complete) {
  using Range = metadata::StoredCheckpoint::Range;
  const metadata::Snapshot& state = checkpoint.state();
  if (!torn.empty() && !level_has(state.level(), metadata::Feature::kSharedObjects)) {
    return std::unexpected(*torn.begin());
  }
  for (const metadata::Snapshot::PartitionAborts& each : state.aborts()) {
    const bool is_tied = std::max(each.settled(), state.budget_since()) >= last_complete.state().version();
    if (is_tied && torn.contains(PartitionId(each.partition()))) return std::unexpected(PartitionId(each.partition()));
  }
  std::map<std::uint64_t, Range*> ranges;  // a checkpoint's ranges are in the order of its partitions
  for (int i = 0; i < checkpoint.ranges_size(); ++i) {
    Range& range = *checkpoint.mutable_ranges(i);
    if (!torn.contains(PartitionId(range.partition()))) continue;
    ranges[range.partition()] = &range;
    range.set_end(range.start());
    *range.mutable_earlier()->add_segments() = *state.topics(i).segments().rbegin();
  }
  for (int i = 0; i < last_complete.ranges_size(); ++i) {
    const Range& then = last_complete.ranges(i);
    if (!ranges.contains(then.partition())) continue;
    Range& range = *ranges[then.partition()];
    range.set_start(std::max(range.start(), then.start()));
    range.set_end(std::max(range.start(), then.end()));
    const metadata::Snapshot::Topic& partition = last_complete.state().topics(i);
    *range.mutable_earlier()->mutable_segments() = partition.segments();
    if (partition.has_cleaning()) *range.mutable_earlier()->mutable_cleaning() = partition.cleaning();
  }
  for (const metadata::Snapshot::PartitionAborts& each : last_complete.state().aborts()) {
    if (ranges.contains(each.partition())) *ranges[each.partition()]->mutable_earlier_aborts() = each;
  }
  return {};
}

}  // namespace walrus::backup
