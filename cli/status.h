// `walrus-cli status`: queries every node and reports whether the cluster is healthy. Works without a Raft leader,
// since each node reports its own state.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/all_nodes.h"
#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct StatusOptions {
  bool json = false;
  unsigned wait_seconds = 0;
};

/// The status as JSON: `well`, `problems` and a summary of each node.
nlohmann::ordered_json evaluate_cluster(const std::vector<NodeReply>& replies);
std::string status_text(const nlohmann::ordered_json& status);

ExitStatus run_status(const client::Options& connection, const StatusOptions& options);

}  // namespace walrus::cli
