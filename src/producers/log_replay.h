// Brings a producer snapshot forward by reading the batches after it. Loop thread only.
#pragma once

#include <cstdint>

#include "io/flow.h"
#include "producers/context.h"
#include "producers/producer_snapshot.h"

namespace walrus::producers {

/// What lies between a position and the end of this node's log.
struct Lag {
  std::uint64_t bytes = 0;  ///< an estimate; counting stops above kLargeLagBytes
  bool is_local = true;     ///< this node has all of it

  bool is_small() const { return is_local && bytes <= kSmallLagBytes; }
};
Lag lag_of(const Context& context, const metadata::PartitionInfo& partition, const LogPosition& from);

/// Reads and notes the next batches, and gives their size. kCorrupt if all replicas are damaged there.
/// REQUIRES: the partition has the segment of snapshot.end, and batches after it.
io::Flow<Result<std::uint64_t>> replay_next(const Context& context, metadata::PartitionPtr partition,
                                            ProducerSnapshot& snapshot, io::DiskClass disk_class);

/// Reads on through segments that were trimmed, cleaned or evicted, from the files that this node still has of them.
/// kNotFound unless those reach a segment that the nodes keep, within kLargeLagBytes.
io::Flow<Result<ProducerSnapshot>> replay_dropped(const Context& context, metadata::PartitionPtr partition,
                                                  ProducerSnapshot snapshot);

}  // namespace walrus::producers
