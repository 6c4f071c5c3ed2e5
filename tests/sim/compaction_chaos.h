// A simulated run with a compacted topic, under the faults of chaos.h. In each run with an odd seed, a node is first
// cut off for so long that tombstones come and go, while readers still reach it.
#pragma once

#include "tests/sim/chaos.h"

namespace walrus::sim {

ChaosReport run_compaction_chaos(const ChaosOptions& options);

}  // namespace walrus::sim
