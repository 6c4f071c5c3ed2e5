// Chooses the checkpoint of a restore, but only if all other candidates are in its past. Otherwise the operator has to
// choose.
#pragma once

#include <cstdint>
#include <vector>

#include "backup/format/catalog.h"

namespace walrus::backup {

/// The catalog, with `shared` and `from_partial` for each timeline. Where an earlier version has written the marker,
/// they are derived from the checkpoints. If those prove nothing, the timeline includes only what is certain.
io::Flow<Result<Catalog>> read_histories(object_store::Bucket& bucket);

/// The history of `timeline` is known to include this checkpoint of an ancestor.
bool includes(const Catalog& catalog, Timeline timeline, const CheckpointName& checkpoint);

struct Choice {
  std::int64_t at_ms = INT64_MAX;
  Timeline timeline = 0;  ///< 0: the one that continues all others
  bool is_name = false;   ///< `at_ms` is the name of a checkpoint, and no other one will do
};
/// The checkpoints that are named `at_ms`, at most one of each timeline.
std::vector<CheckpointName> checkpoints_named(const Catalog& catalog, const Choice& choice);
/// The checkpoint that is named, or else the newest one written before `at_ms`. kInvalidArgument, with the candidates,
/// if histories are unrelated or had diverged by then, if the newest timeline has only partial checkpoints or began
/// from one, or if a wrong clock has made the time ambiguous.
Result<CheckpointName> choose_checkpoint(const Catalog& catalog, const Choice& choice);

}  // namespace walrus::backup
