// The workload of a compacted topic (keyed_clients.h).
#include <fmt/core.h>

#include "tests/sim/keyed_clients.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class CompactionWorkload : public Workload {
 public:
  explicit CompactionWorkload(SimRun& run) : run_(run), cluster_(run.cluster), clients_(run.cluster) {}

  std::string setup() override { return clients_.create_topic() ? "" : "the compacted topic could not be created"; }
  void start() override {
    clients_.start();
    if (run_.options.seed % 2 == 1) keep_a_replica_away();
  }
  std::string stop() override {
    clients_.begin_nothing_new();
    return {};
  }
  std::string check() override {
    if (!clients_.stop()) return "L1: the clients cannot finish" + cluster_.open_segments();
    const std::string obsolete = run_.until_none([this] { return clients_.obsolete_record(); }, 240s, 2s);
    if (std::string wrong = clients_.check(); !wrong.empty()) return wrong;
    if (!obsolete.empty()) return "L5: " + obsolete;
    const std::string dropped = run_.until_none([this] { return dropped_file(); }, 240s);
    return dropped.empty() ? "" : "L2: " + dropped;
  }
  std::string check_restored(SimCluster& restored, std::int64_t since_ms) override {
    return clients_.check_restored(restored, since_ms);
  }
  void count(ChaosReport& report) const override {
    report.acknowledged += clients_.written();
    report.delivered += clients_.delivered();
  }

 private:
  metadata::PartitionPtr partition() const { return cluster_.newest_view()->find_partition(kKeyedTopic); }

  void keep_a_replica_away() {
    cluster_.world().run_for(5s);
    const std::vector<NodeId> holders = partition()->segments.front().replicas;
    cluster_.network().isolate(holders[run_.options.seed / 2 % holders.size()]);
    cluster_.world().run_for(20s);
    cluster_.network().heal_all();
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

  SimRun& run_;
  SimCluster& cluster_;
  KeyedClients clients_;
};

}  // namespace

std::unique_ptr<Workload> compaction_workload(SimRun& run) { return std::make_unique<CompactionWorkload>(run); }

}  // namespace walrus::sim
