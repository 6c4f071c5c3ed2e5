// Finds the first record of a segment that is not older than a time, also inside a compressed batch.
#pragma once

#include <cstdint>

#include "storage/plain_batch.h"
#include "storage/segment.h"

namespace walrus::storage {

/// As Segment::find_time(), but gives the exact offset in a compressed batch too, not its first offset. `budget` must
/// live until `done` runs. Loop thread only.
void find_record(Segment& segment, std::int64_t timestamp_ms, Offset limit, DecompressionBudget& budget,
                 OffsetDone done);

/// The batch's first record at or after the time; `first` if there is none, which can happen if the header is wrong.
Result<Offset> find_in_batch(const SharedBytes& batch, std::int64_t timestamp_ms, Offset first,
                             DecompressionBudget& budget);

}  // namespace walrus::storage
