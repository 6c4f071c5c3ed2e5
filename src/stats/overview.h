// The cluster's figures as JSON, for the HTTP API and STATS (the schemas are in docs/reference/openapi.json). Pure,
// except that it asks the authorizer.
#pragma once

#include <nlohmann/json.hpp>

#include <span>
#include <string>
#include <string_view>

#include "api/shared_forms.h"
#include "stats/service.h"
#include "stats/viewer.h"

namespace walrus::stats {

using api::Json;

/// Rounds to three decimals at most; null for NaN.
Json rounded(double value);

/// `rates` is a row indexed by TrafficColumn or NodeColumn.
Json rates_json(std::span<const float> rates);
/// "healthy", "under_replicated", "unavailable" or "lost": the worst of its partitions.
std::string_view health_of(const metadata::View& view, const metadata::TopicInfo& topic, const ClusterFigures& figures);
Json topic_row(const metadata::View& view, const metadata::TopicInfo& topic, const ClusterFigures& figures,
               const Viewer& viewer);
Json group_row(const metadata::View& view, const GroupFigures& group);
Json node_rows(const metadata::View& view, const NodeMetrics& own, const ClusterFigures& figures);
/// How many nodes the sums are made of, and how many there are.
Json coverage_json(const metadata::View& view, const ClusterFigures& figures);
Json overview_json(const metadata::View& view, const NodeMetrics& own, const ClusterFigures& figures,
                   const Viewer& viewer);

}  // namespace walrus::stats
