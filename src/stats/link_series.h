// The Prometheus series of a node's links to other nodes. Pure.
#pragma once

#include "stats/exposition.h"
#include "stats/node_metrics.h"

namespace walrus::stats {

void add_link_series(Exposition& out, const NodeMetrics& metrics);

}  // namespace walrus::stats
