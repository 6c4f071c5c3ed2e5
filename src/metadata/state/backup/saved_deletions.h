// With a bucket, what a slip would delete is first put into a checkpoint (docs/internals/adr/0083). Nothing waits for
// that while a disk or the bucket is full. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// Why nothing waits for the bucket now, for people; empty if deletions do.
std::string_view why_nothing_waits(const View& view);

/// The topic's settings were changed so lately that a checkpoint from before the change may still be restored. Its
/// retention and its compaction then change only segments that a complete checkpoint has.
bool retention_awaits_checkpoints(const View& view, const TopicInfo& topic);
/// No complete checkpoint has begun since this segment was sealed.
bool is_newer_than_checkpoint(const View& view, const PartitionInfo& partition, const SegmentInfo& sealed);

/// What a deletion that has begun waits for. A restore aborts the transactions that were open at its checkpoint, so one
/// that can still commit records of the topic must end first.
struct DeletionHold {
  Version checkpoint_after = 0;                      ///< the checkpoint must begin after this Raft index
  std::optional<std::string> open_transaction = {};  ///< its transactional id
};
DeletionHold hold_on_deletion(const View& view, const TopicInfo& topic);

/// The topic is not to be deleted before a checkpoint has all its records. That includes those of an unavailable
/// partition, whose node may come back.
bool deletion_awaits_checkpoint(const View& view, const TopicInfo& topic);
/// A complete checkpoint is known to have the partition's records before this offset.
bool checkpoint_has_records(const View& view, const PartitionInfo& partition, Offset before);
/// Deletes the topic whose deletion has waited since `deleted_at`, unless that was cancelled.
Command completed_deletion(const View& view, PartitionId topic, Version deleted_at);
/// For the log.
std::string deletion_text(std::string_view topic);

}  // namespace walrus::metadata
