// One part of a simulated run (chaos.h): some clients, or something that an operator does, and what must hold for it.
// The workloads of a run share one cluster and one list of faults.
//
// The run calls each step on all its workloads, in the order of workload_kinds(), before the next step. A step may let
// the world run. What it returns is a violation that begins with the invariant's name, or empty.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/chaos.h"
#include "tests/sim/invariants.h"

namespace walrus::sim {

class Workload {
 public:
  virtual ~Workload() = default;

  /// Creates its topics. Nothing fails yet.
  virtual std::string setup() { return {}; }
  virtual void start() {}
  /// After each second of faults.
  virtual void tick() {}
  /// What its clients have seen so far. The run ends early at a violation.
  virtual std::string violation() const { return {}; }
  /// Called when all faults are healed. The workload begins nothing new.
  virtual std::string stop() { return {}; }
  virtual std::string check() { return {}; }
  /// `restored` comes from a checkpoint of the run, and has to have all that was acknowledged before `since_ms`.
  virtual std::string check_restored(SimCluster& /*restored*/, std::int64_t /*since_ms*/) { return {}; }
  /// Adds what its clients have done.
  virtual void count(ChaosReport& /*report*/) const {}
};

/// What the workloads of a run share.
struct SimRun {
  const ChaosOptions& options;
  SimCluster& cluster;
  Invariants& invariants;
  std::vector<std::unique_ptr<Workload>> workloads = {};
  io::TimePoint healed = {};        ///< when the faults ended
  TopicClients* records = nullptr;  ///< the clients of the workload "records"

  /// The partitions that there are now.
  std::vector<std::string> partitions() const;
  /// Lets the world run until `find` finds nothing, for `limit` at most. Returns what is left.
  std::string until_none(const std::function<std::string()>& find, io::Duration limit,
                         io::Duration interval = std::chrono::milliseconds(200)) const;
};

struct WorkloadKind {
  std::string_view name;
  std::string_view what;
  std::unique_ptr<Workload> (*make)(SimRun& run) = nullptr;
  std::string_view needs = {};  ///< the name of an earlier kind
  std::uint32_t level = 2;      ///< the metadata level of the oldest release that can run the workload
  void (*change_faults)(const ChaosOptions& options, std::vector<Fault>& faults) = nullptr;
  bool only_by_name = false;  ///< no seed draws it, and it is not among "all"
};

std::span<const WorkloadKind> workload_kinds();
/// The workloads that the options name or the seed draws, and the workloads that these need.
std::vector<const WorkloadKind*> workloads_of(const ChaosOptions& options);

// The other files of this folder define these workloads.
std::unique_ptr<Workload> records_workload(SimRun& run);
std::unique_ptr<Workload> large_batches_workload(SimRun& run);
std::unique_ptr<Workload> idle_partitions_workload(SimRun& run);
std::unique_ptr<Workload> full_disks_workload(SimRun& run);
std::unique_ptr<Workload> health_workload(SimRun& run);
std::unique_ptr<Workload> liveness_workload(SimRun& run);
std::unique_ptr<Workload> overload_workload(SimRun& run);
std::unique_ptr<Workload> cursors_workload(SimRun& run);
std::unique_ptr<Workload> classic_groups_workload(SimRun& run);
std::unique_ptr<Workload> consumer_groups_workload(SimRun& run);
std::unique_ptr<Workload> share_groups_workload(SimRun& run);
std::unique_ptr<Workload> compaction_workload(SimRun& run);
std::unique_ptr<Workload> transactions_workload(SimRun& run);
std::unique_ptr<Workload> quiet_producers_workload(SimRun& run);
std::unique_ptr<Workload> mirror_workload(SimRun& run);
std::unique_ptr<Workload> mirror_failovers_workload(SimRun& run);
std::unique_ptr<Workload> backup_workload(SimRun& run);
std::unique_ptr<Workload> eviction_workload(SimRun& run);
std::unique_ptr<Workload> upgrade_workload(SimRun& run);
std::unique_ptr<Workload> bad_files_workload(SimRun& run);
void add_bad_files(const ChaosOptions& options, std::vector<Fault>& faults);
void add_lost_writes(const ChaosOptions& options, std::vector<Fault>& faults);
void add_clean_stops(const ChaosOptions& options, std::vector<Fault>& faults);
void add_upgrades(const ChaosOptions& options, std::vector<Fault>& faults);

}  // namespace walrus::sim
