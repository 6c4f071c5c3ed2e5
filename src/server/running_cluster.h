// Finds out whether a cluster is running at the addresses of --join, before this node has any data. Blocking.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "server/config.h"

namespace walrus::server {

/// An address of --join at which a member of a cluster responds. A node that waits to join is no member, and one that
/// does not respond within limits::kPeerConnectTimeout counts as stopped. Fails if the TLS files cannot be used.
Result<std::optional<std::string>> find_running_cluster(const Config& config);

}  // namespace walrus::server
