// What the process adds to a node's joining. Each may be empty. Called on the node loop.
#pragma once

#include <functional>
#include <optional>
#include <string>

namespace walrus::metadata {

struct JoinHooks {
  /// Why this node must not be among the first nodes of a new cluster; empty if it may. Nothing: not known yet.
  std::function<std::optional<std::string>()> founding_obstacle = {};
  /// Gets the secret of the cluster that the node has joined, before the metadata has reached it.
  std::function<void(const std::string& secret)> on_cluster_secret = {};
};

}  // namespace walrus::metadata
