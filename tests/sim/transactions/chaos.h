// A random run (../chaos.h) with transactional producers and committed readers. Besides the usual faults, views lag,
// requests arrive late or twice, and producers stall, die and replace each other. With an odd seed one of the two
// topics is compacted.
#pragma once

#include "tests/sim/chaos.h"

namespace walrus::sim {

/// The report counts committed transactions as acknowledged, and aborted ones as refused.
ChaosReport run_transaction_chaos(const ChaosOptions& options);

}  // namespace walrus::sim
