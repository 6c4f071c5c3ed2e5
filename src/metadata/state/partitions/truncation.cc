#include "metadata/state/partitions/truncation.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "metadata/state/backup/backup_table.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/partitions/cleaning_table.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/transactions/transaction_index.h"

namespace walrus::metadata {
namespace {

/// As after a restore, the hash of the shorter content is not known. The bucket's objects stay as they are.
void shorten(SegmentInfo& segment, Offset end, std::uint64_t cut_bytes) {
  if (segment.fully_uploaded()) {
    auto upload = std::make_shared<Upload>(*segment.upload);
    upload->set_end(end.value());
    upload->clear_hash();
    segment.upload = std::move(upload);
  }
  segment.end = end;
  segment.hash = 0;
  segment.bytes -= std::min(segment.bytes, cut_bytes);
}

/// The ids of segments have no gaps, so a segment that loses all its records stays listed. It is marked as evicted, so
/// that it has no files.
SegmentInfo emptied(const SegmentInfo& segment, Offset end, Version index) {
  return {.id = segment.id,
          .base = end,
          .end = end,
          .epoch = segment.epoch,
          .state = SegmentState::kSealed,
          .leader = segment.leader,
          .discarded = index,
          .first_epoch = segment.first_epoch,
          .evicted = true};
}

void put_truncated(Draft& draft, const PartitionInfo& before, std::shared_ptr<PartitionInfo> after) {
  const Offset end = after->last().base;
  const auto count_lost = [](const PartitionInfo& partition) {
    return static_cast<std::uint64_t>(std::ranges::count_if(partition.segments.local(), &SegmentInfo::lost));
  };
  draft.lost_segments_for_writing() -= count_lost(before) - count_lost(*after);
  after->restored_end = std::min(after->restored_end, end);
  for (Truncation& earlier : after->truncations) earlier.end = std::min(earlier.end, end);
  record_truncation(*after);
  rewind_groups_to(draft, *after, end);
  advance_groups_to_start(draft, *after);
  abandon_checkpoint(draft);
  draft.put_partition(std::move(after));
}

}  // namespace

void truncate_partition(Draft& draft, Version index, const PartitionInfo& before, SegmentInfo next,
                        std::uint64_t cut_bytes, const AbortEntries& aborts) {
  const Offset end = next.base;
  auto after = std::make_shared<PartitionInfo>(before);
  cancel_cleaning(*after);
  std::vector<SegmentInfo> segments(before.segments.begin(), before.segments.end());
  for (SegmentInfo& segment : segments) {
    if (segment.base >= end) {
      segment = emptied(segment, end, index);
    } else if (segment.end > end) {
      shorten(segment, end, cut_bytes);
    }
  }
  segments.push_back(std::move(next));
  after->segments = SegmentList(std::move(segments));
  after->last_eviction = index;
  if (!aborts.empty()) {
    AbortEntries& root = draft.for_writing(partition_transactions_for_writing(draft, before.id).aborts);
    root.insert(root.end(), aborts.begin(), aborts.end());
  }
  cut_aborts(draft, before.id, end);
  put_truncated(draft, before, std::move(after));
}

void empty_partition(Draft& draft, const PartitionInfo& before, SegmentInfo next) {
  auto after = std::make_shared<PartitionInfo>(before);
  cancel_cleaning(*after);
  if (after->cleaning != never_cleaned()) {
    after->cleaning = std::make_shared<const Cleaning>(Cleaning{.next_id = after->cleaning->next_id});
  }
  after->segments = SegmentList({std::move(next)});
  after->first_kept = Offset(0);
  cut_aborts(draft, before.id, Offset(0));
  put_truncated(draft, before, std::move(after));
}

}  // namespace walrus::metadata
