// The commands about the bucket: what is uploaded and evicted, and which checkpoints are kept.
#pragma once

#include <string>

#include "metadata/state/backup/backup.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

/// Applies every kind of change except ChangeBackup.restore (restored_topic.h).
Status change_backup(Draft& draft, Version index, const ChangeBackup& command);

/// A checkpoint that is in flight is given up, and the next one begins anew.
void abandon_checkpoint(Draft& draft);

/// The first broken invariant; empty when all hold.
std::string broken_backup(const Draft& draft, const PartitionInfo& partition);

}  // namespace walrus::metadata
