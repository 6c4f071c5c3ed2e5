// All that walrusd does: reads its settings, opens the node, and serves until SIGINT or SIGTERM.
#pragma once

namespace walrus::server {

/// Returns the exit status.
int run_program(int argc, char** argv);

}  // namespace walrus::server
