// `walrus-cli status`: queries every node and reports whether the cluster is healthy. Works without a Raft leader,
// since each node reports its own state.
#pragma once

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct StatusOptions {
  bool json = false;
  unsigned wait_seconds = 0;
};

ExitStatus run_status(const client::Options& connection, const StatusOptions& options);

}  // namespace walrus::cli
