// walrus-cli produce: every line of stdin becomes a record of a topic, in order and exactly once, in batches.
//
// A line is stored byte for byte without its newline ('\r' stays; for byte-order marks see text_decoder.h). With a key
// separator, the part before its first occurrence is the record's key. An empty line is counted and not stored, unless
// empty values are to be stored as null. Lines are sent as soon as they are read, with at most about 4 MiB in flight.
// They are partitioned as by Kafka's Java client: lines with the same key go to one partition, in order, and lines
// without a key are spread in batches.
//
// Transient failures (an outage, a broken connection) are retried until outage_timeout is over; no line
// is stored twice, and no more lines are read meanwhile. produce stops at the first record that still fails, or when it
// is interrupted; then it waits for replies for the connection's reply_timeout at most. It prints how many records are
// acknowledged, how many have an unknown outcome, and the first line without an acknowledgement. Main thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "cli/progress.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct ProduceOptions {
  std::string topic;
  bool register_topic = true;
  bool binary = false;                 ///< lines are stored byte for byte, whatever the first bytes look like
  std::string key_separator{};         ///< empty: no keys
  bool nulls = false;                  ///< empty values are stored as null
  bool json = false;                   ///< each line is a record as JSON (json_lines.h)
  bool has_format = false;             ///< --format was given, so text is meant even if it looks like JSON
  bool new_times = false;              ///< with `json`: the timestamps of the lines are ignored
  std::optional<std::string> key{};    ///< of lines that have none
  std::vector<std::string> headers{};  ///< "NAME=VALUE", added to each record
  std::optional<std::uint32_t> partition{};
  Progress::Style style = Progress::Style::kPlain;
  std::chrono::milliseconds outage_timeout = std::chrono::hours(1);
};

ExitStatus run_produce(client::Options connection, const ProduceOptions& options);

}  // namespace walrus::cli
