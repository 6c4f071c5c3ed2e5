// Removes the newest records of a partition from its sealed segments (docs/internals/adr/0061). New records get their
// offsets. Only the metadata change: each node cuts or deletes its files when it sees that.
//
// Kafka's consumers learn of the truncation by their leader epochs, and cursors move back. For both functions `next`
// comes from next_segment(), and its base is the partition's new end. REQUIRES: the open segment is empty and takes no
// appends, and the partition has no unfinished transaction.
#pragma once

#include <cstdint>

#include "metadata/state/draft.h"

namespace walrus::metadata {

/// `cut_bytes`: the bytes that are cut from the segment that contains the new end. `aborts`: the entries of the abort
/// index that are stored in the markers which are removed. REQUIRES: a batch of a segment that was not cleaned begins
/// at the new end, which is after the partition's start.
void truncate_partition(Draft& draft, Version index, const PartitionInfo& before, SegmentInfo next,
                        std::uint64_t cut_bytes, const AbortEntries& aborts);

/// Removes all records. The new end may be before the former start.
void empty_partition(Draft& draft, const PartitionInfo& before, SegmentInfo next);

}  // namespace walrus::metadata
