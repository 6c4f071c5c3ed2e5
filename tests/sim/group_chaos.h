// A consumer group of KIP-848 and the workers of a share group, under the faults of a seed. What must hold
// (docs/internals/invariants.md):
//
//   C4  a partition has one owner at a time, and no member is fenced within its session
//   Q1  a record whose acknowledgement was answered is given to nobody any more
//   Q3  no record is done without an acknowledgement
//
// Once the faults are healed, every partition gets an owner and every record is done.
#pragma once

#include "tests/sim/chaos.h"

namespace walrus::sim {

ChaosReport run_group_chaos(const ChaosOptions& options);

}  // namespace walrus::sim
