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
  bool of_unknown_transaction = false;  ///< the record's transaction may have been aborted
};

/// Accepts arbitrary bytes. kInvalidArgument if the line is not an exported record.
Result<ImportedRecord> parse_exported_line(std::string_view line);

/// All records go to `topic`. If it is empty, each record goes to the topic that its line names.
ExitStatus run_import(client::Options options, const std::string& topic);

}  // namespace walrus::cli
