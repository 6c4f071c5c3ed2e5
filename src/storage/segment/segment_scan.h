// Walks the batches of a segment file from front to back, and checks each CRC and that the offsets are consecutive.
// Opening, recovery, inspection and reads past damage use it. Blocking; any thread.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "io/file.h"
#include "storage/record_batch.h"
#include "storage/segment.h"

namespace walrus::storage {

struct ScanEnd {
  OffsetPosition end;       ///< of the last undamaged batch
  std::string damage;       ///< why the scan has stopped before `size`; empty when it has not
  bool unreadable = false;  ///< the damage is a bad sector, not a torn write
};

/// The offset that a segment file begins with; 0 when it does not begin with a batch.
Result<Offset> first_offset(io::File& file);

using BatchVisitor = std::function<void(const BatchHeader& batch, std::uint64_t position)>;

/// Walks from `from` to `size`, or to the first bytes that are not the expected batch.
Result<ScanEnd> scan_batches(io::File& file, OffsetPosition from, std::uint64_t size, const BatchVisitor& visit);

/// The segment's next undamaged batch after `damaged`; nothing if there is none. Bytes can be an intact batch without
/// being part of the segment, such as a record's value or a misdirected block. They are passed over if their offsets
/// or positions do not fit the batches around them.
Result<std::optional<OffsetPosition>> find_next_batch(io::File& file, OffsetPosition damaged, std::uint64_t size);

/// Intact batches that follow each other.
struct IntactRun {
  OffsetPosition begin;
  OffsetPosition end;
};

/// What scan_batches() and find_next_batch() find in turns, in order, up to `end`, which is known to be the end of a
/// batch, or else to the end of the file. A long run is listed again from a batch in each interval of an index.
/// kShuttingDown soon after `stop` is set.
Result<std::vector<IntactRun>> find_intact_runs(io::File& file, OffsetPosition from, std::optional<std::uint64_t> end,
                                                const std::atomic<bool>& stop);

}  // namespace walrus::storage
