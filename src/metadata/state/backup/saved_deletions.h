// With a bucket, what a slip would delete is first put into a checkpoint (docs/internals/adr/0083). Nothing waits for
// that while a disk or the bucket is full. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The topic's settings were changed so lately that a checkpoint from before the change may still be restored. Its
/// retention then deletes only segments that a complete checkpoint has.
bool retention_awaits_checkpoints(const View& view, const TopicInfo& topic);
/// No complete checkpoint has begun since this segment was sealed.
bool is_newer_than_checkpoint(const View& view, const PartitionInfo& partition, const SegmentInfo& sealed);

/// The topic is not to be deleted before a checkpoint has all its records. A topic with an unavailable partition does
/// not wait, since it keeps checkpoints from completing.
bool deletion_awaits_checkpoint(const View& view, const TopicInfo& topic);
/// Deletes the topic whose deletion has waited since `deleted_at`, unless that was cancelled.
Command completed_deletion(const View& view, PartitionId topic, Version deleted_at);
/// For the log.
std::string deletion_text(std::string_view topic);

}  // namespace walrus::metadata
