// Looks into the bucket of a simulated cluster, and restores a cluster from it.
#pragma once

#include <string>
#include <vector>

#include "backup/format/check.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

/// Those of the cluster's timeline that have not expired.
std::vector<backup::CheckpointName> kept_checkpoints(const SimCluster& cluster);
/// The faults of the report begin with S1 or S2. An older `view` than the newest may name objects that are rightly
/// gone.
backup::CheckReport check_kept_checkpoints(const SimCluster& cluster, const metadata::View& view);
/// S4: lets the world run until the bucket has nothing that no checkpoint needs. What is wrong, or empty.
std::string await_sweep(SimCluster& cluster);

/// Forms `cluster`, which has one node and a bucket with the checkpoint. It has all that was acknowledged before the
/// time that is returned.
Result<std::int64_t> restore_checkpoint(SimCluster& cluster, const backup::CheckpointName& checkpoint);

}  // namespace walrus::sim
