// Finds the checkpoint that a time stands for. A checkpoint is named after its recovery point, the time at which it
// began. Those of earlier versions are named after the time at which they finished, and can be chosen by either.
#pragma once

#include "backup/format/choice.h"

namespace walrus::backup {

struct ChosenCheckpoint {
  CheckpointName name;
  metadata::StoredCheckpoint content;
};

/// The checkpoint that has `choice.at_ms` as its name or recovery point; else the last one that had finished by then.
/// Fails if a damaged one may be meant, or if `choice.is_name` and none has that name.
io::Flow<Result<ChosenCheckpoint>> read_chosen_checkpoint(object_store::Bucket& bucket, const Catalog& catalog,
                                                          Choice choice);

}  // namespace walrus::backup
