// Checks the files of a Raft member, for the scrub and for `walrus-cli inspect`. Each error is one
// that the member's next start would meet, or a loss that it would not notice. Blocking.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/file.h"

namespace walrus::raft {

/// `last_index`: the index up to which the member knows its log to be stored; 0 if it does not run. A member that runs
/// calls this on its own loop.
std::vector<Error> check_vote_and_log(io::Disk& disk, const std::string& directory, const std::string& witness_path,
                                      std::uint64_t last_index);

/// Checks the vote, the log and the snapshot of a member that does not run.
std::vector<Error> check_files(io::Disk& disk, const std::string& directory, const std::string& witness_path);

/// Whether the log of a member that does not run has its last entries, whatever has become of the rest.
bool has_log_end(io::Disk& disk, const std::string& directory, const std::string& witness_path);

/// For a log that other evidence has shown to be too short. Changes the witness so that each later check and start
/// finds that, too. REQUIRES: the member does not run.
Status note_lost_log_end(io::Disk& disk, const std::string& directory, const std::string& witness_path);

/// The paths of the newest snapshot and of its second copy, as far as they exist.
std::vector<std::string> snapshot_files(io::Disk& disk, const std::string& directory);

}  // namespace walrus::raft
