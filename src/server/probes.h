// The conditions of the admin port's probes (docs/operating/monitoring.md#probes). Node loop only.
#pragma once

#include <cstdint>
#include <string>

#include "http/exchange.h"
#include "node/node.h"
#include "server/node_security.h"

namespace walrus::server {

struct ProbedServer {
  const node::Node& node;
  NodeSecurity& security;
  bool is_stopping = false;
  bool has_caught_up = false;
  std::int64_t now_ms = 0;  ///< since 1970
};

/// Why the probe fails; empty if it passes.
std::string probe_failure(http::Probe probe, const ProbedServer& server);

}  // namespace walrus::server
