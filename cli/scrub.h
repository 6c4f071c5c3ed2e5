// `walrus-cli scrub`: has every node check all its files now.
#pragma once

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct ScrubOptions {
  bool wait = false;
  bool json = false;
};

/// kRefused if a node did not begin; with `wait` also if one did not finish, or has found damage.
ExitStatus run_scrub(const client::Options& connection, const ScrubOptions& options);

}  // namespace walrus::cli
