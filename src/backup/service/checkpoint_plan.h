// Decides how much of the checkpoint in flight the bucket has. Pure.
#pragma once

#include <string>

#include "metadata/state/backup/backup.h"

namespace walrus::backup {

struct CheckpointProgress {
  std::size_t behind = 0;   ///< partitions that the bucket does not have up to their cut
  std::size_t hopeful = 0;  ///< of those, how many can still get there
  /// One of those has transactions or is compacted. An earlier end would tear a transaction, or lose old keys.
  bool torn = false;
  PartitionId example = {};
};

/// Sets the ranges and uploads of `checkpoint` from `now`. Its state is that of Backup::frozen.
CheckpointProgress update_checkpoint(metadata::StoredCheckpoint& checkpoint, const metadata::View& now);

}  // namespace walrus::backup
