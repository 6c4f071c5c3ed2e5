// What is wrong with the cluster, and what to do about it: the sentences at the top of the console. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "metadata/state/view.h"
#include "stats/node_metrics.h"
#include "stats/service.h"

namespace walrus::stats {

struct Finding {
  bool critical = false;  ///< clients get errors, or records are lost
  std::string text;
  std::string advice;
  std::string subject = "nodes";  ///< or "topics", "transactions" or "mirrors": where the details are
};

/// Returns the critical findings first, and none when all is well. `own` is the node that has collected `figures`.
std::vector<Finding> find_problems(const metadata::View& view, const NodeMetrics& own, const ClusterFigures& figures,
                                   const std::function<bool(std::string_view topic)>& may_see);

}  // namespace walrus::stats
