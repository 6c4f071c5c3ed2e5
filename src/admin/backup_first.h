// Gets records into the bucket before they are deleted (docs/internals/adr/0083). Only on `loop`, which is that of the
// call.
#pragma once

#include <string>

#include "admin/call.h"
#include "admin/topics.h"
#include "io/loop.h"

namespace walrus::admin {

/// Waits until a topic whose deletion has begun may go, or is gone. Gives the command that deletes it.
io::Flow<Result<metadata::Command>> await_backup(const Call& call, PartitionId id, io::Loop& loop);

/// The trim would delete records that the bucket is to have first.
bool trim_awaits_checkpoint(const metadata::View& view, const RecordDeletion& deletion);
/// Takes a checkpoint, which serves all trims whose offsets were found before. kUnavailable if that takes long; the
/// error names the partition.
io::Flow<Status> back_up_before_trim(const Call& call, std::string partition_name, io::Loop& loop);

/// As delete_records(), but after a checkpoint that has the records, if deletions wait for the bucket at all.
/// kUnavailable if that takes long; nothing is deleted then.
io::Flow<Result<Offset>> delete_records_after_backup(Call call, RecordDeletion deletion, io::Loop& loop);

}  // namespace walrus::admin
