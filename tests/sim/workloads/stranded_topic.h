// Makes the cluster write a checkpoint that falls back to an earlier one for a partition. That takes a compacted
// partition all of whose holders are down for seconds, which random faults hardly ever bring about. So a topic gets a
// single replica, and its node is killed just after a write.
#pragma once

#include <string>

#include "backup/format/layout.h"
#include "base/result.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {

class StrandedTopic {
 public:
  explicit StrandedTopic(SimRun& run) : run_(run), cluster_(run.cluster) {}

  /// Returns that checkpoint, which the bucket has at this moment. The node is still down. All faults must be healed.
  Result<backup::CheckpointName> strand();
  /// Starts the node again. Returns a violation, or nothing.
  std::string recover();
  /// A cluster that is restored from that checkpoint has all that the earlier one had of the topic, and nothing else.
  std::string check_restored(SimCluster& restored) const;

 private:
  std::string request(const std::string& text);
  std::string write_checkpointed_records();

  SimRun& run_;
  SimCluster& cluster_;
  NodeId holder_;
};

}  // namespace walrus::sim
