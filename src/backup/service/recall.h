// Brings the evicted segments of topics that do not ask for tiering back to the nodes, the newest first. It only
// ends their eviction, a few at a time; repair then copies them from the bucket (controller/repair/repair.h).
//
// Failure: the other partitions go on, and the next round tries again. Loop thread only.
#pragma once

#include "backup/service/context.h"

namespace walrus::backup {

/// One round. True if there was something to recall.
io::Flow<Result<bool>> recall_segments(const Context& context);

}  // namespace walrus::backup
