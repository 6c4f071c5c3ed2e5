// Crash-point enumeration: runs a scripted workload on the simulated disk and, before each change that the engine makes
// to the disk, looks at what a power cut at that moment could leave: recovers it, and compares with what was
// acknowledged by then.
//
// Every image must meet these conditions: recovery succeeds and reports no damage; every acknowledged record is there,
// unless the engine's policy lets a power cut take it; what is there is a prefix of what was appended, in order, with
// its hash; an answered promise is known; what was cut off does not come back; running recovery again changes nothing;
// the segment takes appends.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {

struct CrashPointOptions {
  std::uint64_t seed = 1;
  EngineOptions engine = small_files();
  std::size_t steps = 60;          ///< steps of the script; more are run if these leave 20 records or fewer
  bool cuts = true;                ///< the script truncates segments
  std::uint64_t every = 1;         ///< look at each nth change only
  std::uint64_t nested_every = 0;  ///< and, for each nth image, crash recovery itself at each of its changes; 0: never
  /// A bug that must be found: the script acknowledges a batch when it has appended it.
  bool planted_ack_before_sync = false;
};

struct CrashPointResult {
  std::uint64_t points = 0;  ///< changes looked at
  std::uint64_t images = 0;  ///< power cuts tried, those inside recovery included
  std::uint64_t nested = 0;  ///< power cuts tried inside recovery
  std::uint64_t acknowledged = 0;
  std::vector<std::string> violations;  ///< at most a few
};

CrashPointResult enumerate_crash_points(const CrashPointOptions& options);

}  // namespace walrus::storage::test
