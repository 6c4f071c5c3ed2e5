// walrusd --force-new-cluster: makes the node of this configuration the only one of its cluster
// (metadata/service/new_cluster.h). Blocking.
#pragma once

#include <string>

#include "base/result.h"
#include "server/config.h"

namespace walrus::server {

/// Returns the report for the operator: which records are missing, or may be.
Result<std::string> force_new_cluster(const Config& config);

}  // namespace walrus::server
