// Has the cluster take a checkpoint now, and waits until one that began after the call is complete and the bucket
// lists all its objects. Works on any node.
//
// Failure: kRefused if the cluster takes no checkpoints, or if evicted records are gone; kUnavailable if the bucket
// stays out of reach; kTimedOut. The last two name the cause, and the cluster keeps trying. Loop thread only.
#pragma once

#include <string>

#include "backup/service/context.h"

namespace walrus::backup {

struct CheckpointRequest {
  io::Duration timeout;
  bool is_only_writer = false;  ///< the operator says that no copy of the cluster uses the bucket (backup_claims.h)
};

/// Gives the timeline and the recovery point, as text.
io::Flow<Result<std::string>> request_checkpoint(const Context& context, CheckpointRequest request);

}  // namespace walrus::backup
