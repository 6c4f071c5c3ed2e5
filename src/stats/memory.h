// Shows a node's memory in METRICS, in the HTTP API and to Prometheus. Pure.
#pragma once

#include <nlohmann/json.hpp>

#include "health/facts.h"
#include "stats/exposition.h"

namespace walrus::stats {

/// Null for a node that does not report its memory.
nlohmann::ordered_json memory_json(const health::MemoryFacts& memory);
void add_memory_series(Exposition& out, const health::MemoryFacts& memory);

}  // namespace walrus::stats
