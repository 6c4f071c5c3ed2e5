// Tells from a timeline's notes of damage which of its checkpoints need an object that is lost. It reads no record.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include "backup/format/layout.h"
#include "object_store/bucket.h"

namespace walrus::backup {

/// In place of a note's partition: the checkpoint with the Raft index `first` is itself damaged.
inline constexpr std::uint64_t kNoteOfCheckpoint = 0;

/// A full bucket takes no note, and must not keep the cluster from knowing of the damage. So a failure is ignored.
io::Flow<> write_damage_note(object_store::Bucket& bucket, DamageNote note);

io::Flow<Result<std::vector<DamageNote>>> list_damage_notes(object_store::Bucket& bucket, Timeline timeline);

/// For each note, whether the state of a checkpoint needs its object. Pure.
std::vector<bool> needs_noted_objects(const metadata::Snapshot& state, std::span<const DamageNote> notes);

/// The Raft indexes of the damaged ones among a timeline's checkpoints, which come oldest first. Reads only a few.
io::Flow<Result<std::set<std::uint64_t>>> find_damaged_checkpoints(object_store::Bucket& bucket,
                                                                   std::vector<CheckpointName> checkpoints);

}  // namespace walrus::backup
