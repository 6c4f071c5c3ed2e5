// Walks the batches of a segment file from front to back, and checks each CRC and that the offsets are consecutive.
// Opening, recovery and inspection use it. Blocking; any thread.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "io/file.h"
#include "storage/record_batch.h"

namespace walrus::storage {

/// A batch boundary in a segment file: the offset and the byte position.
struct OffsetPosition {
  Offset offset;
  std::uint64_t position = 0;
};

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

/// The next undamaged batch after `damaged` whose base offset is not below `damaged.offset`; nothing if there is none.
Result<std::optional<OffsetPosition>> find_next_batch(io::File& file, OffsetPosition damaged, std::uint64_t size);

}  // namespace walrus::storage
