// Hands the nodes' reports to health::judge(). Pure.
#pragma once

#include <functional>
#include <string_view>

#include "health/judge.h"
#include "metadata/state/view.h"
#include "stats/node_metrics.h"
#include "stats/service.h"

namespace walrus::stats {

/// `own` is the node that has collected `figures`.
health::Verdict judge_cluster(const metadata::View& view, const NodeMetrics& own, const ClusterFigures& figures,
                              const std::function<bool(std::string_view topic)>& may_see);

/// Judges only what this node knows without asking the others. The texts may name any topic.
health::Verdict judge_alone(const NodeMetrics& own);

}  // namespace walrus::stats
