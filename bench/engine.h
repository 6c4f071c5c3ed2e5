// Measures the storage engine as a library (walrus/store.h) beside the raw device and, if built in, RocksDB's
// write-ahead log: how fast one machine can make data durable, append and read, and how close the engine comes to that.
//
// The systems take turns (A B A B ...), so that other load on the machine affects all of them. The result is the
// median, with the lowest and the highest round. Data goes to new directories below `directory`, which are removed at
// the end.
#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"

namespace walrus::bench {

struct EnginePlan {
  std::filesystem::path directory = ".";
  std::chrono::nanoseconds duration{std::chrono::seconds(3)};  ///< the length of each measurement
  std::size_t rounds = 3;
  std::vector<std::string> only;  ///< names of workloads; empty: all
  unsigned shards = 1;
  bool io_uring = true;  ///< false: files are written by threads
};

/// One workload on one system.
struct EngineRow {
  std::string workload;
  std::string system;  ///< "walrus", "rocksdb" or "raw"
  std::string unit;    ///< the unit of the values: "records/s" or "bytes/s"
  std::vector<double> rounds;
  std::string skipped;  ///< why there are no rounds

  double median() const;
};

/// A goal of the engine: a ratio of two rows, or a rate.
struct EngineGoal {
  std::string text;
  double reached = 0;
  double goal = 0;
};

struct EngineResult {
  std::vector<EngineRow> rows;
  std::vector<EngineGoal> goals;  ///< the goals whose rows were measured
};

/// The names that EnginePlan::only may contain.
std::vector<std::string> engine_workloads();

Result<EngineResult> run_engine(const EnginePlan& plan);

std::string engine_table(const EnginePlan& plan, const EngineResult& result);
std::string engine_json(const EnginePlan& plan, const EngineResult& result);

}  // namespace walrus::bench
