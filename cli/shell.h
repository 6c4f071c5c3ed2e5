// The shell of walrus-cli: each line is a request, and the server's reply is printed unchanged below it. On a terminal
// it has a prompt, line editing, completion and a history; from a pipe or a file it only reads lines. Main thread.
#pragma once

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

/// Runs until exit, quit, q, Ctrl-C, Ctrl-D or the end of stdin. Returns kOk on a terminal; otherwise the status of the
/// first request that failed, after all lines.
ExitStatus run_shell(client::Connection& connection, const client::Options& options);

}  // namespace walrus::cli
