// Looks into the bucket of a simulated cluster, and restores a cluster from it.
#pragma once

#include <string>
#include <vector>

#include "backup/format/check.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

/// The checkpoints of the cluster's timeline that have not expired.
std::vector<backup::CheckpointName> kept_checkpoints(const SimCluster& cluster);
/// The faults of the report begin with S1 or S2. An older `view` than the newest may name objects that are rightly
/// gone.
backup::CheckReport check_kept_checkpoints(const SimCluster& cluster, const metadata::View& view);
/// S4: lets the world run until every object in the bucket is needed by a checkpoint. Returns a violation, or "".
std::string await_sweep(SimCluster& cluster);

/// Restores and forms `cluster`, which has one node and a bucket with the checkpoint. The restored cluster has all that
/// was acknowledged before the returned time.
Result<std::int64_t> restore_checkpoint(SimCluster& cluster, const backup::CheckpointName& checkpoint);

}  // namespace walrus::sim
