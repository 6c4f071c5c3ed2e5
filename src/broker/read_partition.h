// Reads from one partition: sealed segments locally or from a holder, the open one from its leader. Loop thread only.
#pragma once

#include <algorithm>
#include <utility>

#include "broker/partition_queue.h"

namespace walrus::broker {

/// The first record that can be read.
inline Offset partition_start(const metadata::PartitionInfo& partition) {
  return std::max(partition.readable_start(), partition.first_kept);
}

/// Batches of one segment with records from `from` on, up to about `bytes` but at least one when there is one. The end
/// is that of the segment if it is sealed. An empty result is confirmed by a quorum. `done` may run before the call
/// returns. REQUIRES: the partition has not been trimmed past `from`.
///
/// A committed read ends at the last stable offset, and has the aborted ranges that overlap its batches.
void read_partition(const QueueContext& context, const metadata::PartitionInfo& partition, Offset from,
                    std::size_t bytes, Isolation isolation, leader::TailReadDone done);

/// As read_partition(), from this node's `replica` of the open segment, up to the leader's watermarks `marks`. If the
/// replica cannot be read, the leader is asked. `context` outlives the call. REQUIRES: `from` is below both ends.
void read_own_replica(const QueueContext& context, const metadata::PartitionPtr& partition, storage::Segment& replica,
                      const Watermarks& marks, Offset from, std::size_t bytes, Isolation isolation,
                      leader::TailReadDone done);

}  // namespace walrus::broker
