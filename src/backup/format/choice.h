// Chooses the checkpoint of a restore. It chooses only if all others are in its past; otherwise the operator has to.
#pragma once

#include <cstdint>

#include "backup/format/catalog.h"

namespace walrus::backup {

/// The catalog, with `shared` and `from_partial` for each timeline. Where an earlier version has written the marker,
/// they are derived from the checkpoints; without a proof, the timeline includes no more than is certain.
io::Flow<Result<Catalog>> read_histories(object_store::Bucket& bucket);

/// The history of `timeline` is known to include this checkpoint of an ancestor.
bool includes(const Catalog& catalog, Timeline timeline, const CheckpointName& checkpoint);

struct Choice {
  std::int64_t at_ms = INT64_MAX;
  Timeline timeline = 0;  ///< 0: the one that continues all others
};
/// The newest one that was written at or before the time. kInvalidArgument, with the candidates, if histories are
/// unrelated or had parted by then, or if the newest timeline has only partial checkpoints or began from one.
Result<CheckpointName> choose_checkpoint(const Catalog& catalog, const Choice& choice);

}  // namespace walrus::backup
