// A second copy of the newest snapshot, for a member whose group has too few other voters to replace a damaged one.
// It is written after the snapshot, in steps, and only if there is space. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/file.h"
#include "io/flow.h"
#include "raft/snapshot.h"

namespace walrus::raft {

std::string second_snapshot_path(const std::string& directory);

/// The copy, if it is intact and can stand in for `first`: a snapshot that is missing, older or damaged. Blocking.
std::optional<Snapshot> read_second_snapshot(io::Disk& disk, const std::string& directory,
                                             const Result<std::optional<Snapshot>>& first);

/// Makes the copy the snapshot with this index. Blocking.
Status promote_second_snapshot(io::Disk& disk, const std::string& directory, std::uint64_t index);

/// Blocking. Not durable before the directory is synced.
Status remove_second_snapshot(io::Disk& disk, const std::string& directory);

/// Copies the snapshot with this index, unless that was done. A failure is logged.
io::Flow<> write_second_snapshot(io::Loop& loop, io::Disk& disk, std::string directory, std::uint64_t index);

}  // namespace walrus::raft
