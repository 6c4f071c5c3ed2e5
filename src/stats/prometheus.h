// A node's figures in Prometheus's text format, version 0.0.4. docs/reference/metrics.md lists the series and their
// bounds. Loop thread of the collector only.
#pragma once

#include <string>

#include "stats/collector.h"
#include "stats/viewer.h"

namespace walrus::stats {

/// Topics that `viewer` may not see are added up under the empty name, so that sums and alerts stay right.
std::string prometheus_text(const Collector& collector, const metadata::View& view, const Viewer& viewer);

}  // namespace walrus::stats
