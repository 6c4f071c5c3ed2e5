#include "tests/sim/hunt.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "base/planted_bug.h"

namespace walrus::sim {

namespace {

/// The seed to begin with: a bug that most seeds miss is looked for where it was found last.
std::uint64_t first_of(std::string_view name) {
  if (name == "ack-after-fence") return 78;
  if (name == "promise-not-persisted") return 155;
  if (name == "one-fence-answer") return 17;
  if (name == "replica-skips-restart-wait") return 25;
  return 0;
}

bool is_among(std::string_view name, PlantedBug first, PlantedBug last) {
  const auto bug = static_cast<PlantedBug>(std::ranges::find(kPlantedBugNames, name) - kPlantedBugNames.begin());
  return bug >= first && bug <= last;
}

/// The workloads that find this bug soonest.
std::vector<std::string> workloads_for(std::string_view name) {
  if (is_among(name, PlantedBug::kCleanerClosesGaps, PlantedBug::kCleanerForgetsProducers)) return {"compaction"};
  if (is_among(name, PlantedBug::kDelayedRequestCounts, PlantedBug::kTimeoutAbortsNothing)) return {"transactions"};
  if (name == "roll-to-full-node") return {"full-disks"};
  if (is_among(name, PlantedBug::kShortFileIsTrusted, PlantedBug::kMemberKeepsItsId)) return {"bad-files"};
  if (is_among(name, PlantedBug::kReplicaSkipsRestartWait, PlantedBug::kRaftSkipsRestartWait)) return {"lost-writes"};
  if (is_among(name, PlantedBug::kQuietProducerIsForgotten, PlantedBug::kBatchOvertakesFailedOne)) {
    return {"quiet-producers"};
  }
  if (name == "node-is-never-detached") return {"liveness"};
  return {"records"};
}

/// True if the bug was found.
bool hunt_one(std::string_view name, std::uint64_t seeds, const ChaosOptions& base) {
  const auto started = std::chrono::steady_clock::now();
  for (std::uint64_t tried = 0; tried < seeds; ++tried) {
    ChaosOptions options = base;
    if (options.workloads.empty()) options.workloads = workloads_for(name);
    options.seed = base.seed + (first_of(name) + tried) % seeds;
    const ChaosReport report = run_chaos(options);
    if (report.wrong.empty()) continue;
    fmt::print("{}: found by seed {} after {:.1f} s: {}\n", name, options.seed,
               std::chrono::duration<double>(std::chrono::steady_clock::now() - started).count(), report.wrong);
    std::fflush(stdout);
    return true;
  }
  fmt::print("{}: NOT FOUND in {} seeds\n", name, seeds);
  return false;
}

}  // namespace

bool plant([[maybe_unused]] const std::string& name) {
#ifdef WALRUS_PLANTED_BUGS
  const auto place = std::ranges::find(kPlantedBugNames, name);
  planted_bug = static_cast<PlantedBug>(place - kPlantedBugNames.begin());
  return true;
#else
  return false;
#endif
}

std::size_t hunt(const std::string& name, std::uint64_t seeds, const ChaosOptions& base) {
  std::size_t missed = 0;
  for (const std::string_view bug : kPlantedBugNames) {
    const bool meant = name == "all" ? bug != "none" : bug == name;
    if (!meant || !plant(std::string(bug))) continue;
    if (!hunt_one(bug, seeds, base)) ++missed;
  }
  return missed;
}

}  // namespace walrus::sim
