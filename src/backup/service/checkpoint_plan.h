// Decides how much of the checkpoint in flight the bucket has. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <set>

#include "metadata/state/backup/backup.h"

namespace walrus::backup {

struct CheckpointProgress {
  std::size_t behind = 0;   ///< partitions that the bucket does not have up to their cut
  std::size_t hopeful = 0;  ///< partitions among `behind` that can still reach their cut
  /// The partitions among `behind` that have transactions or are compacted. An earlier end would tear a transaction, or
  /// lose old keys.
  std::set<PartitionId> torn = {};
  PartitionId example = {};
  bool awaits_producers = false;  ///< of a partition without records; they are worth only a short wait
};

/// Sets the ranges and uploads of `checkpoint` from `now`. Its state is that of Backup::frozen.
CheckpointProgress update_checkpoint(metadata::StoredCheckpoint& checkpoint, const metadata::View& now);

/// The checkpoint lacks records of the topic with this id.
bool is_behind_in(const metadata::StoredCheckpoint& checkpoint, std::uint64_t topic);

/// Gives the `torn` partitions what `last_complete` had of them; no records if it is empty or lacks them. Fails with a
/// torn partition in which a transaction has been committed or finished since, because the other partitions would show
/// only a part of that transaction.
std::expected<void, PartitionId> fall_back(metadata::StoredCheckpoint& checkpoint, const std::set<PartitionId>& torn,
                                           const metadata::StoredCheckpoint& last_complete);

}  // namespace walrus::backup
