// Takes one checkpoint: begins it in Raft, waits until the uploads have reached the cuts, and writes it.
//
// Failure: if partitions stay behind, it writes a partial checkpoint and gives kTimedOut. Where that would tear a
// transaction it writes none, and gives kUnavailable. kConflict: another node has taken over, or a node has lost the
// bucket. kFenced: see claim.h. Loop thread only.
#pragma once

#include "backup/service/context.h"

namespace walrus::backup {

/// `passed` must not exceed the time since the checkpoint with the Raft index `last` began. `last` becomes the index of
/// this one once it has begun, also if it fails then, so that the time of a failed attempt counts.
io::Flow<Status> take_checkpoint(const Context& context, metadata::Version& last, io::Duration passed);

}  // namespace walrus::backup
