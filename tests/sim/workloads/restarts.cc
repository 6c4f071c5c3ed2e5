// What an operator does to nodes: clean stops, and a rolling upgrade.
#include <fmt/core.h>

#include "io/random.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class UpgradeWorkload : public Workload {
 public:
  explicit UpgradeWorkload(SimRun& run) : run_(run) {}

  std::string check() override {
    const auto old_level = [this] {
      const std::uint32_t level = run_.cluster.newest_view()->level();
      return level == metadata::kKnownLevel ? "" : fmt::format("the level stays at {} after the upgrade", level);
    };
    return run_.until_none(old_level, 30s);
  }

 private:
  SimRun& run_;
};

}  // namespace

std::unique_ptr<Workload> upgrade_workload(SimRun& run) { return std::make_unique<UpgradeWorkload>(run); }

void add_clean_stops(const ChaosOptions& options, std::vector<Fault>& faults) {
  io::Random random(options.seed ^ 0x5709u);
  for (io::Duration at = random.between(1s, 6s); at < options.duration; at += random.between(1s, 8s)) {
    const NodeId node(1 + random.below(nodes_of(options)));
    faults.push_back({.at = at, .kind = FaultKind::kCleanStop, .node = node, .lasts = random.between(20ms, 2s)});
  }
}

/// Within the first two thirds of the run, so that the level rises while faults go on.
void add_upgrades(const ChaosOptions& options, std::vector<Fault>& faults) {
  const auto nodes = static_cast<std::int64_t>(nodes_of(options));
  for (std::int64_t node = 1; node <= nodes; ++node) {
    faults.push_back({.at = options.duration * 2 * node / (3 * nodes),
                      .kind = FaultKind::kUpgrade,
                      .node = NodeId(static_cast<std::uint64_t>(node)),
                      .lasts = 100ms});
  }
}

}  // namespace walrus::sim
