// STATE and FENCE. Both wait for a leader for up to limits::kLeaderWaitTimeout. Loop thread of the partition's shard
// only.
#pragma once

#include <cstdint>
#include <string>

#include "broker/partition_queue.h"
#include "io/flow.h"

namespace walrus::broker {

io::Flow<Result<leader::PartitionState>> query_state(const QueueContext& context, std::string partition);

/// Raises the partition's token through Raft, and then asks the leader for the end of the partition: no write with a
/// lower token gets that offset or a later one. The leader knows of the token by then, since a query carries the
/// metadata version of its sender.
io::Flow<Result<Offset>> fence_partition(const QueueContext& context, std::string partition, std::uint64_t token);

}  // namespace walrus::broker
