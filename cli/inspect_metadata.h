// Compares the segments in a node's directory with those that the cluster's metadata says it has. That finds files
// which were lost as a whole or restored from an older backup, and are undamaged in themselves.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/file.h"
#include "metadata/state/view.h"
#include "storage/inspect.h"

namespace walrus::cli {

/// A line for each segment with missing records; empty when none are missing. An error when the metadata cannot be
/// read, and kCorrupt for an embedded store whose catalog does not know all segments. REQUIRES: the node is stopped.
Result<std::vector<std::string>> find_missing(io::Disk& disk, const std::string& directory,
                                              const storage::Inspection& found);

/// A sentence for each partition whose open segment may have had records in a write-ahead log that the node has lost.
std::map<PartitionId, std::string> find_losses_of_wal(io::Disk& disk, const std::string& directory,
                                                      const metadata::View& view);

}  // namespace walrus::cli
