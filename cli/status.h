// `walrus-cli status`: asks every node of the cluster how it is, and says whether all is well. Works without a Raft
// leader, since each node answers for itself.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct StatusOptions {
  bool json = false;
  unsigned wait_seconds = 0;
};

/// What one node has answered to METRICS, or why it has not.
struct NodeAnswer {
  std::string address;
  std::string failure;
  std::string metrics;        ///< JSON
  std::int64_t ahead_ms = 0;  ///< of the clock here
};

/// `well`, `problems` and what a person wants to see of each node.
nlohmann::ordered_json judge_cluster(const std::vector<NodeAnswer>& answers);
std::string status_text(const nlohmann::ordered_json& status);

ExitStatus run_status(const client::Options& connection, const StatusOptions& options);

}  // namespace walrus::cli
