// Finds the directories of nodes, for commands that read them without a server. Blocking.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "io/file.h"

namespace walrus::cli {

/// `directory` itself, if it is a node's, or the node directories in it.
Result<std::vector<std::string>> node_directories(io::Disk& disk, std::string directory);
/// True when a walrusd has the directory open. The lock is not kept: this check must not keep a node from starting.
bool is_running(io::Disk& disk, const std::string& directory);
/// The node that owns the directory, from the file `identity`; nothing without that file, as in an embedded store.
std::optional<NodeId> owner_of(io::Disk& disk, const std::string& directory);

}  // namespace walrus::cli
