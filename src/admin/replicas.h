// Sets the number of replicas of a topic, as an operation on the cluster. The leaders then roll, and repair adds or
// drops replicas of the sealed segments. Works on any node.
//
// Failure: those of call.h; kTopicNotFound; kRefused if too few nodes are up for more replicas, or if
// min.insync.replicas needs more.
#pragma once

#include <cstdint>

#include "admin/call.h"
#include "base/ids.h"

namespace walrus::admin {

/// REQUIRES: `replicas` is from 1 to limits::kMaxReplicas.
io::Flow<Status> set_replicas(Call call, PartitionId topic, std::uint32_t replicas);

}  // namespace walrus::admin
