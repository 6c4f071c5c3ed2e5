// Measures how long a store takes to open after kill -9: a process fills a directory from many threads, kills itself
// during the writes, and another process opens the directory again, round after round.
//
// Every opening is checked: there must be no damage, and no acknowledged record may be missing. (Not so with the policy
// `never`, which acknowledges records in memory.) The page cache survives a kill, as it survives a crash of the
// program; tests of power cuts use a simulated disk.
//
// Main thread. REQUIRES: no other thread runs, since it forks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"

namespace walrus::bench {

struct RestartPlan {
  std::filesystem::path directory = ".";  ///< a new directory below it holds the data until the end
  std::uint64_t bytes = 10'000'000'000;   ///< bytes of records to write before the first kill
  std::uint64_t bytes_per_round = 1'000'000'000;
  std::size_t topics = 100;
  std::size_t record_bytes = 1000;
  std::size_t rounds = 5;
  bool synced = true;  ///< Fsync::kAlways; else kNever
};

struct RestartResult {
  struct Opening {
    double seconds = 0;
    std::uint64_t records = 0;  ///< found by this opening
    std::uint64_t acknowledged = 0;
  };
  std::vector<Opening> openings;
  double fill_seconds = 0;
};

/// kCorrupt when an acknowledged record is missing or damage is reported.
Result<RestartResult> run_restart(const RestartPlan& plan);

std::string restart_table(const RestartPlan& plan, const RestartResult& result);
std::string restart_json(const RestartPlan& plan, const RestartResult& result);

}  // namespace walrus::bench
