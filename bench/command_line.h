// The command line of walrus-bench. Main thread.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "bench/engine.h"
#include "bench/fetch_codec.h"
#include "bench/load.h"
#include "bench/raw_sync.h"
#include "bench/restart.h"

namespace walrus::bench {

enum class Format : std::uint8_t { kTable, kJson, kCsv };

struct LoadCommand {
  std::string workload;
  std::string peer = "walrus";
  std::string address = "127.0.0.1:9091";
  std::string topic_prefix = "bench";
  std::size_t record_bytes = 100;
  std::uint64_t prefill = 0;     ///< records that are written before the run, without measuring
  std::string register_options;  ///< appended to "REGISTER <topic>"
  LoadPlan plan;
  Format format = Format::kTable;
  std::string plot;  ///< the file for a chart of the run; empty: none
};

/// Consumers that read batches. `load.plan.connections` counts the consumers; `load.plan.depth` is for the writers.
struct FetchCommand {
  LoadCommand load;
  FetchOptions options;
  std::size_t writers = 0;
  double write_rate = 0;  ///< records per second of all writers together; 0: unlimited
  bool once = false;      ///< end when everything is read, not after a time
};

/// Runs the same load twice: into large segments, and into small ones.
struct RollsCommand {
  LoadCommand load;
  std::uint64_t segment_entries = 10'000;
};

/// Writes records through the client library: `connections` producers, each with up to `depth` records in flight.
struct ProduceCommand {
  LoadCommand load;
};

/// Draws a chart of the JSON on stdin.
struct ChartCommand {
  std::string out;  ///< empty: stdout
};

struct RawSyncCommand {
  RawSyncPlan plan;
  Format format = Format::kTable;
};

struct EchoCommand {
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;
  std::string sync_directory;  ///< empty: nothing is written
};

struct EngineCommand {
  EnginePlan plan;
  Format format = Format::kTable;
};

struct RestartCommand {
  RestartPlan plan;
  Format format = Format::kTable;
};

using Command = std::variant<LoadCommand, FetchCommand, RollsCommand, ProduceCommand, RawSyncCommand, EchoCommand,
                             EngineCommand, RestartCommand, ChartCommand>;

/// The parsed arguments; or an exit status when nothing is left to do: help, the version or an error has been printed.
std::variant<Command, int> parse_command_line(int argc, const char* const* argv);

}  // namespace walrus::bench
