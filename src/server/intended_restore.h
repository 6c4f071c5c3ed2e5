// Recognizes a restore that was asked for in a way that does not work. Such a slip must neither let the node start
// empty, nor restore something else than was meant.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config.h"

namespace walrus::server {

/// The node that a command line was meant to restore, after read_config() has refused it. Reads the configuration file.
/// The result has only `node_id` and `data_dir`, which is empty if it cannot be known.
std::optional<Config> intended_restore(const std::vector<std::string>& arguments, const Environment& environment);

/// One of these variables is WALRUS_RESTORE_FROM, or a misspelling of it, and is not empty.
bool has_restore_variable(const std::vector<std::string>& names, const Environment& environment);

}  // namespace walrus::server
