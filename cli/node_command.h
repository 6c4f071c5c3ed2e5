// walrus-cli node list|drain|remove: lists, drains and removes nodes of the cluster. Main thread.
#pragma once

#include <cstdint>
#include <string>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct NodeOptions {
  enum class Action : std::uint8_t { kList, kDrain, kRemove, kToken };
  Action action = Action::kList;
  std::uint64_t node = 0;
  bool json = false;       ///< with list: as the server sent it
  bool cancel = false;     ///< drain: stop draining
  bool lose_data = false;  ///< remove: even if no other node has its data
  bool yes = false;        ///< drain, remove: do not ask at a terminal
  bool dry_run = false;    ///< drain, remove: only print the effects
};

ExitStatus run_node(client::Connection& connection, const NodeOptions& options);

/// The JSON of NODES as a table. Returns unexpected JSON unchanged.
std::string node_table(const std::string& json);

}  // namespace walrus::cli
