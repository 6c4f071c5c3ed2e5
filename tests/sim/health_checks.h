// What `walrus-cli status` would say about a simulated cluster.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

struct Health {
  Problems problems;
  std::vector<std::string> nodes;  ///< down, silent, degraded, or without a Raft leader

  bool well() const { return problems.list().empty() && nodes.empty(); }
  bool names(ProblemKind kind, std::string_view partition) const;
  /// Empty when all is well.
  std::string text() const;
};

/// Asks every node, and takes the answers of the next half second.
io::Flow<Health> ask_for_health(SimCluster& cluster);
/// Like ask_for_health(), and lets the world run meanwhile.
Health health_of(SimCluster& cluster);

}  // namespace walrus::sim
