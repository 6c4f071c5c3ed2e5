// Gives the batches of a LogAppendTime topic their times, which never fall within a partition
// (docs/internals/adr/0094). Loop thread only.
#pragma once

#include <string>

#include "base/result.h"
#include "leader/append_conditions.h"
#include "leader/leader_context.h"
#include "producers/partition_producers.h"
#include "storage/segment.h"

namespace walrus::leader {

/// To be called just before the batch is appended to `open`. It gets this node's time, or the append time of the batch
/// before it if that is later. A mirrored batch keeps its times. kUnavailable while that earlier time is being read and
/// may be later.
Status stamp_append_time(const LeaderContext& context, const storage::Segment& open,
                         producers::PartitionProducers& producers, const AppendConditions& conditions,
                         std::string& batch);

}  // namespace walrus::leader
