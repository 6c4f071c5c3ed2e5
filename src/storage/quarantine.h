// Takes a segment out of use without deleting its records. Blocking; any thread.
#pragma once

#include <string>

#include "base/result.h"
#include "io/file.h"
#include "storage/segment.h"

namespace walrus::storage {

/// Moves the segment's batches to a new file in quarantine/, and returns its path. On an error the file has not moved.
/// The caller syncs the partition's directory.
Result<std::string> quarantine_segment_file(io::Disk& disk, const std::string& directory, SegmentKey key);

/// As quarantine_segment_file(), for a directory that is not open. Also removes the index, so that the segment's number
/// can be used again. Durable when it returns. REQUIRES: recover() has emptied the WALs.
Result<std::string> quarantine_segment(io::Disk& disk, const std::string& directory, SegmentKey key);

/// As ShardStore::quarantine_batches().
Result<std::string> quarantine_batches(io::Disk& disk, const std::string& directory, SegmentKey key, Offset from,
                                       const Batches& batches);

}  // namespace walrus::storage
