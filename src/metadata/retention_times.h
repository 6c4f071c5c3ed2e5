// How long what clients have abandoned stays in the metadata. The Raft leader's settings count.
#pragma once

#include <chrono>

#include "base/limits.h"

namespace walrus::metadata {

struct RetentionTimes {
  std::chrono::milliseconds offsets = limits::kOffsetsRetention;
  std::chrono::milliseconds share_groups = limits::kShareGroupRetention;  ///< also for group configs; 0: forever
  std::chrono::milliseconds transactional_ids = limits::kTransactionalIdLife;
};

}  // namespace walrus::metadata
