// Counts the records that a change would delete, and the groups that have not read them. Works on any node.
//
// A count is an upper bound: it has all records that may be beyond a new limit, whereas retention deletes whole
// segments. Only on `loop`, which is that of the reader.
#pragma once

#include <vector>

#include "admin/call.h"
#include "admin/planned_deletions.h"
#include "broker/partition_reader.h"
#include "io/loop.h"

namespace walrus::broker {

using admin::DeletionPreview;

io::Flow<DeletionPreview> preview_deletions(PartitionReader& reader, admin::Call call,
                                            std::vector<admin::PlannedDeletion> deletions, io::Loop& loop);

/// `call`, changed so that it only validates, and collects its commands for preview_planned().
admin::Call dry_run_of(admin::Call call);
io::Flow<Result<DeletionPreview>> preview_planned(PartitionReader& reader, admin::Call call, io::Loop& loop);

}  // namespace walrus::broker
