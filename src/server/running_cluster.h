// Finds out whether a cluster is running at the addresses of --join, before this node has any data. Blocking.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "server/config.h"

namespace walrus::server {

struct RunningNode {
  std::string address;
  std::string failure;  ///< empty: it is a member of a cluster. Otherwise, why the program there could not be asked
};

/// An address of --join at which a member of a cluster responds, or else one that accepts connections but gives no
/// answer, as a frozen node or one with other TLS settings does. A node that waits to join is no member. Fails if this
/// node's TLS files cannot be used.
Result<std::optional<RunningNode>> find_running_cluster(const Config& config);

}  // namespace walrus::server
