// Whether a command line that read_config() has refused was meant to restore a node, and which one. Ignores every
// mistake that it can: a restore that fails by one must still keep the node from starting empty. Reads the
// configuration file.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config.h"

namespace walrus::server {

/// The result has only `node_id` and `data_dir`, which is empty if it cannot be known.
std::optional<Config> intended_restore(const std::vector<std::string>& arguments, const Environment& environment);

}  // namespace walrus::server
