// Asks every node of a cluster for METRICS. Needs no Raft leader. Blocking.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "walrus/client/connection.h"

namespace walrus::cli {

/// One node's reply to METRICS, or why there is none.
struct NodeReply {
  std::string address;
  std::string failure;
  bool refused = false;       ///< the failure is the node's own reply, or that of its TLS
  std::string metrics;        ///< JSON
  std::int64_t ahead_ms = 0;  ///< how far the node's clock is ahead of this machine's
  bool was_named = false;     ///< on the command line, and not by another node
};

/// Queries the nodes on the command line, and then the other nodes that they report.
std::vector<NodeReply> ask_all_nodes(const client::Options& connection);

/// Whether any node has replied, if only with a refusal.
bool has_reached_any(const std::vector<NodeReply>& replies);

/// Options for a connection to `node` alone, with short timeouts.
client::Options options_for_node(client::Options options, const client::Endpoint& node);

}  // namespace walrus::cli
