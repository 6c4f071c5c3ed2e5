#include "tests/sim/workloads/workload.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include "io/random.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::sim {
namespace {

/// B1 compares the times of clients and nodes.
void keep_clocks(const ChaosOptions&, std::vector<Fault>& faults) {
  std::erase_if(faults, [](const Fault& fault) { return fault.kind == FaultKind::kClockJump; });
}

// Compaction is first, since it may begin with a long absence of one node. The mirror and the backup come after the
// workloads that they check.
constexpr auto kKinds = std::to_array<WorkloadKind>({
    {"compaction", "idempotent producers write and delete keys, in all codecs; readers scan the topic",
     compaction_workload, "", 6},
    {"records", "PUT, idempotent MPUT, Kafka's batches with and without idempotence, GET", records_workload},
    {"large-batches", "the same with records that bypass the write-ahead log", large_batches_workload},
    {"transfers", "partitions that are mostly idle, and clean stops of nodes", idle_partitions_workload, "", 2,
     add_clean_stops},
    {"full-disks", "for a while all disks are so small that a writer fills them", full_disks_workload},
    {"bad-files", "any file is flipped, zeroed, cut, deleted or unreadable; syncs fail", bad_files_workload, "records",
     2, add_bad_files},
    {"health", "a writer compares its results with what the nodes report", health_workload, "records"},
    {"cursors", "a group and a work queue of the text protocol", cursors_workload, "records", 6},
    {"classic-groups", "a consumer group of Kafka's classic protocol reads and commits", classic_groups_workload,
     "records"},
    {"consumer-groups", "members of a group of KIP-848 come and go", consumer_groups_workload, "records", 6},
    {"share-groups", "workers of a share group accept, release and renew", share_groups_workload, "records", 6},
    {"transactions", "producers of both protocols, zombies, offsets, committed readers", transactions_workload, "", 6},
    {"quiet-producers", "idempotent Kafka producers are silent while segments roll and are trimmed",
     quiet_producers_workload, "", 6},
    {"upgrade", "the nodes begin at a released level of the metadata, and are upgraded one by one", upgrade_workload,
     "", 2, add_upgrades},
    {"mirror", "a second cluster, with faults of its own, copies all topics and offsets, and promotes them",
     mirror_workload, "records"},
    {"backup", "a bucket that fails; restores of topics and of the whole cluster", backup_workload, "records", 6,
     keep_clocks},
    {"eviction", "short segments, which the nodes delete once the bucket has them", eviction_workload, "backup", 6},
    // This workload's nodes wait forever after a restart, so it cannot run beside workloads that leave a node down.
    {"lost-writes", "one disk forgets its last writes, while a second node lags and a third is late",
     bad_files_workload, "records", 2, add_lost_writes, true},
    // This workload has faults of its own, which begin when the run's have ended.
    {"liveness", "while a majority is connected and other faults last, clients that route as Kafka's do are served",
     liveness_workload, "", level_of(metadata::Feature::kUnstableNodes), nullptr, true},
    // So has this one.
    {"overload", "many producers exceed the capacity of the disks, the links or the processors", overload_workload, "",
     level_of(metadata::Feature::kUnstableNodes), nullptr, true},
    // This workload does not use the run's own cluster.
    {"mirror-failovers", "two more clusters change roles, as planned and by force, while their topic and group change",
     mirror_failovers_workload, "", level_of(metadata::Feature::kPromotions), nullptr, true},
});

/// With few workloads a run goes deep into each; with all of them the features meet.
std::set<std::string_view> draw_workloads(std::uint64_t seed) {
  static constexpr std::array kChances = {1.0, 0.5, 0.15, 0.5};
  io::Random random(seed ^ 0x3541u);
  const double chance = kChances[random.below(kChances.size())];
  const std::span drawn(kKinds.begin(), std::ranges::find(kKinds, true, &WorkloadKind::only_by_name));
  std::set<std::string_view> names = {drawn[random.below(drawn.size())].name};
  for (const WorkloadKind& kind : drawn) {
    if (random.chance(chance)) names.insert(kind.name);
  }
  if (names == std::set<std::string_view>{"upgrade"}) names.insert("records");
  return names;
}

}  // namespace

std::span<const WorkloadKind> workload_kinds() { return kKinds; }

std::vector<const WorkloadKind*> workloads_of(const ChaosOptions& options) {
  std::set<std::string_view> names(options.workloads.begin(), options.workloads.end());
  if (names.empty()) names = draw_workloads(options.seed);
  std::vector<const WorkloadKind*> kinds;
  for (const WorkloadKind& kind : kKinds | std::views::reverse) {
    if (!names.contains(kind.name) && (kind.only_by_name || !names.contains("all"))) continue;
    kinds.insert(kinds.begin(), &kind);
    names.insert(kind.needs);
  }
  return kinds;
}

std::vector<std::string> SimRun::partitions() const {
  std::vector<std::string> names;
  const metadata::ViewPtr view = cluster.newest_view();
  for (const metadata::PartitionPtr& partition : backup::all_partitions(*view)) names.push_back(partition->name);
  std::ranges::sort(names);
  return names;
}

std::string SimRun::until_none(const std::function<std::string()>& find, io::Duration limit,
                               io::Duration interval) const {
  for (const io::TimePoint deadline = cluster.world().now() + limit;; cluster.world().run_for(interval)) {
    std::string found = find();
    if (found.empty() || cluster.world().now() >= deadline) return found;
  }
}

}  // namespace walrus::sim
