// walrus-cli import: appends the lines that `export` writes, each exactly once, to their topics and partitions. It
// stops at the first line that it cannot read or write. Main thread.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct ImportedRecord {
  std::string topic;  ///< may be empty
  std::uint32_t partition = 0;
  std::optional<std::int64_t> timestamp_ms = {};
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
  bool of_unknown_transaction = false;  ///< it may have been aborted
};

/// Safe with any bytes. kInvalidArgument.
Result<ImportedRecord> parse_exported_line(std::string_view line);

/// `topic`: all records go there; empty: each to its own.
ExitStatus run_import(client::Options options, const std::string& topic);

}  // namespace walrus::cli
