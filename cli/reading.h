// walrus-cli tail, and consume --group: write records to stdout, each with a newline, from a given position or from
// the position of a group. The partitions of a topic are read in turn; tail shows the last records of each.
//
// tail moves no cursor. consume --group commits the records that the reader of stdout has taken. If it is interrupted,
// the next one starts with the first record that was not taken; it may repeat the last records, and never skips one.
// With follow both wait for new records at the server, take up new partitions, and reconnect when the connection
// breaks. Main thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/exit_status.h"
#include "cli/progress.h"
#include "cli/record_lines.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

/// How often a reader that follows a topic looks for new partitions.
inline constexpr auto kDescribeInterval = std::chrono::seconds(2);

struct ReadingOptions {
  std::string topic{};
  std::string group{};           ///< empty for tail, and for the shared cursor (consume.h)
  std::string from{};            ///< a position for SEEK and FETCH; empty: the group's position, or the last records
  std::uint64_t last = 10;       ///< tail without `from`: how many of the last records that the filter accepts
  bool last_after_from = false;  ///< `last` also counts with `from`
  std::optional<std::uint64_t> max{};
  std::size_t depth = 256;  ///< consume without a group: max records per request
  bool follow = false;
  std::string until{};  ///< tail: the position before which it ends
  LineOptions lines{};
  Progress::Style summary = Progress::Style::kQuiet;  ///< for consume, on stderr
};

/// If `name` is that of a partition which its topic lacks, says so and returns true.
bool reports_missing_partition(client::Connection& connection, const std::string& name);

/// Names on stderr the partitions of `name` in which an open transaction hides records. `description` is of DESCRIBE.
void note_held_back(client::Connection& connection, const std::string& name, const std::string& description);

/// Makes "offset out of range" name the partition, which counts among the `count` that are read, and say what to write.
client::Error with_range_advice(client::Error error, const ReadingOptions& options, std::uint32_t partition,
                                std::size_t count);

ExitStatus run_tail(client::Connection& connection, const ReadingOptions& options);
ExitStatus run_group_consume(client::Connection& connection, const ReadingOptions& options);

}  // namespace walrus::cli
