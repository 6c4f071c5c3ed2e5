// Reads the metadata from the directory of a node that does not run, and changes nothing there.
//
// The view is that of the last entry in the Raft log. A single node has committed all entries; in a cluster the last
// ones may be uncommitted.
//
// How it fails: kCorrupt with the file for damage; kUnsupported when a newer version wrote it. Blocking; any thread.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "io/file.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

class ClusterState;

/// `directory`: the node's raft/. If it does not exist, and before the node is part of a cluster, the view is empty.
Result<ViewPtr> read_stored_view(io::Disk& disk, const std::string& directory);
/// What is wrong with each of Raft's files there (raft/file_check.h).
std::vector<Error> check_stored_files(io::Disk& disk, const std::string& directory, const std::string& witness);
/// As read_stored_view(), into a new `state`, but passes over damaged entries of the log. Returns a sentence for each
/// gap after the snapshot, and for a damaged log that may have lost its end.
Result<std::vector<std::string>> salvage_stored_state(io::Disk& disk, const std::string& directory,
                                                      const std::string& witness, ClusterState& state);
/// As read_stored_view(), for a `state` that has the newest snapshot already.
Result<ViewPtr> view_after_stored_log(io::Disk& disk, const std::string& directory, ClusterState& state);

}  // namespace walrus::metadata
