// walrus-cli topic trim: deletes the oldest records of a topic. Main thread.
#pragma once

#include "cli/topic_command.h"

namespace walrus::cli {

ExitStatus trim_topic(client::Connection& connection, const TopicCommandOptions& options);

}  // namespace walrus::cli
