// walrus-cli import: appends the lines that `export` writes, each exactly once, to their topics and partitions. It
// stops at the first line that it cannot read or write. Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

/// All records go to `topic`. If it is empty, each record goes to the topic that its line names. The same holds for
/// `partition`.
ExitStatus run_import(client::Options options, const std::string& topic, std::optional<std::uint32_t> partition);

}  // namespace walrus::cli
