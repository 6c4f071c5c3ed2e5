// Records that only the bucket had, and whose objects are missing or damaged (docs/internals/adr/0089). Pure.
#pragma once

#include <vector>

#include "metadata.pb.h"
#include "metadata/state/draft.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The most entries in BackupState.lost. Later searches report further partitions once these are settled.
inline constexpr int kMaxLostPartitions = 1'000;

/// Null if the partition has none, or was trimmed past them.
const LostRecords* lost_records_of(const View& view, const PartitionInfo& partition);
/// Of all partitions.
std::vector<LostRecords> all_lost_records(const View& view);

/// Widens the partition's range.
Status add_lost_records(Draft& draft, Version index, const LostRecords& command);
Status narrow_lost_records(Draft& draft, Version index, const ChangeBackup::FoundRecords& command);

}  // namespace walrus::metadata
