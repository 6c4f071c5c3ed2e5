// A checkpoint has two times. Its name has the time at which it finished, and choose_checkpoint() goes by that. Its
// recovery point, which operators see in `status` and `bucket checkpoint`, is the time at which it began.
#pragma once

#include "backup/format/choice.h"

namespace walrus::backup {

/// If `choice.at_ms` is exactly the recovery point of a checkpoint, replaces it by the time at which that checkpoint
/// finished. Reads at most one checkpoint of each timeline, and fails if a damaged one may be meant.
io::Flow<Result<Choice>> resolve_recovery_point(object_store::Bucket& bucket, const Catalog& catalog, Choice choice);

}  // namespace walrus::backup
