// What the members of a share group do to a work queue: acquire the records of stored batches, and acknowledge ranges
// of them (docs/internals/adr/0036). Pure; one thread.
#pragma once

#include <cstdint>

#include "cursors/group_call.h"
#include "cursors/work_queue.h"

namespace walrus::cursors {

/// Leases the records of these plain batches that are next in the queue, up to the call's bounds. Offsets without a
/// record become done. Fills in `acquired`, `batches`, `first`, `next` and `last_attempt`. Fails if the first record is
/// damaged.
Status acquire_records(WorkQueue& queue, const storage::Batches& batches, const verbs::Acquire& call,
                       std::int64_t now_ms, GroupResponse& response);

/// kConflict, without a change, unless the holder's member has all records on lease. Records before the queue's offset
/// are ignored: retention may have deleted them.
Status apply_acknowledgements(WorkQueue& queue, const verbs::Acknowledge& call, std::int64_t now_ms);

}  // namespace walrus::cursors
