// walrus-cli group describe|reset|delete: one group in all topics that it reads. Main thread.
#pragma once

#include "cli/group_command.h"

namespace walrus::cli {

ExitStatus run_group_across_topics(client::Connection& connection, const GroupCommandOptions& options);

}  // namespace walrus::cli
