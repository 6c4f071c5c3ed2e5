#include "tests/sim/compaction_chaos.h"

#include <fmt/core.h>

#include <functional>

#include "tests/sim/invariants.h"
#include "tests/sim/keyed_clients.h"
#include "tests/sim/nemesis.h"

namespace walrus::sim {

using namespace std::chrono_literals;

namespace {

class CompactionChaos {
 public:
  explicit CompactionChaos(const ChaosOptions& options)
      : options_(options), cluster_({.seed = options.seed, .nodes = nodes_of(options)}) {
    cluster_.network().set_observer([this](const io::SimSent& sent) {
      invariants_.on_sent(sent);
      if (nemesis_) nemesis_->on_sent(sent);
    });
  }

  ChaosReport run() {
    if (!cluster_.form() || !clients_.create_topic()) return {.wrong = "the cluster did not form"};
    invariants_.watch();
    clients_.start();
    if (options_.seed % 2 == 1) keep_a_replica_away();
    cluster_.network().set_late(0.3, 3s);
    nemesis_.emplace(cluster_, faults_of(options_), [this](const std::string& fault) {
      if (options_.verbose) fmt::print("{}\n", fault);
    });
    nemesis_->run_for(options_.duration);
    nemesis_->heal();
    const std::string wrong = check();
    return {.wrong = invariants_.violation().empty() ? wrong : invariants_.violation(),
            .acknowledged = clients_.written(),
            .delivered = clients_.delivered(),
            .faults = nemesis_->done(),
            .tasks = cluster_.world().tasks_run(),
            .fingerprint = cluster_.world().fingerprint(),
            .virtual_time = cluster_.world().now().time_since_epoch()};
  }

 private:
  metadata::PartitionPtr partition() const { return cluster_.newest_view()->find_partition(kKeyedTopic); }

  void keep_a_replica_away() {
    cluster_.world().run_for(5s);
    const std::vector<NodeId> holders = partition()->segments.front().replicas;
    cluster_.network().isolate(holders[options_.seed / 2 % holders.size()]);
    cluster_.world().run_for(20s);
    cluster_.network().heal_all();
  }

  std::string check() {
    if (!clients_.stop()) return "L1: the clients cannot finish" + cluster_.open_segments();
    const std::string obsolete = eventually_none([this] { return clients_.obsolete_record(); });
    if (std::string wrong = clients_.check(); !wrong.empty()) return wrong;
    if (!obsolete.empty()) return "L5: " + obsolete;
    const std::string missing = eventually_none([this] { return cluster_.missing_copy(); });
    if (!missing.empty()) return "L1: copies are still missing: " + missing;
    const std::string surplus = eventually_none([this] { return cluster_.surplus_copy() + dropped_file(); });
    return surplus.empty() ? "" : "L2: " + surplus;
  }

  std::string eventually_none(const std::function<std::string()>& find) {
    const io::TimePoint deadline = cluster_.world().now() + 240s;
    for (;; cluster_.world().run_for(2s)) {
      std::string found = find();
      if (found.empty() || cluster_.world().now() >= deadline) return found;
    }
  }

  std::string dropped_file() {
    const metadata::PartitionPtr now = partition();
    for (const NodeId node : cluster_.up()) {
      const auto keys = cluster_.node(node)->copies(kKeyedTopic, now->id);
      for (const storage::SegmentKey& key : keys.value()) {
        if (now->find(key.segment) == nullptr) return fmt::format("node {} still has segment {}", node, key.segment);
      }
    }
    return {};
  }

  const ChaosOptions options_;
  SimCluster cluster_;
  KeyedClients clients_{cluster_};
  Invariants invariants_{cluster_};
  std::optional<Nemesis> nemesis_;
};

}  // namespace

ChaosReport run_compaction_chaos(const ChaosOptions& options) { return CompactionChaos(options).run(); }

}  // namespace walrus::sim
