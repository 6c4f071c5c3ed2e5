// Finds the offset that `earliest`, `latest` or a time stands for in a partition at this moment. The metadata have the
// partition's start and the latest time of each sealed segment; the leader reports the end, confirmed by a quorum;
// within a segment a holder searches its index.
//
// Errors: those of reads (kNotLeader, kUnavailable and the like are retriable). Loop thread only.
#pragma once

#include "broker/partition_queue.h"
#include "protocol/read_requests.h"

namespace walrus::broker {

/// A time stands for the first record that is not older, or the end. If that record was deleted, it stands for the
/// partition's start. `done` may run before the call returns.
void resolve_offset(const QueueContext& context, const metadata::PartitionInfo& partition, protocol::Position position,
                    Isolation isolation, storage::OffsetDone done);

}  // namespace walrus::broker
