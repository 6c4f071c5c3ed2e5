// Recognizes a restore that was asked for in a way that does not work. Such a slip must neither let the node start
// empty, nor restore something else than was meant.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "server/config.h"

namespace walrus::server {

/// The node that a command line was meant to restore, after read_config() has refused it. Reads the configuration file.
/// The result has only `node_id` and `data_dir`, which is empty if it cannot be known.
std::optional<Config> intended_restore(const std::vector<std::string>& arguments, const Environment& environment);

/// The one of these variables that is WALRUS_RESTORE_FROM, or a misspelling of it, and is not empty.
std::optional<std::string> find_restore_variable(const std::vector<std::string>& names, const Environment& environment);

/// Fails if a variable stands in place of --at, --timeline or --drill, which exist only as flags.
Status check_restore_variables(const RestoreFlags& flags, const Environment& environment);

}  // namespace walrus::server
