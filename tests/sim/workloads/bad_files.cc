// One node's files are damaged, among all other faults. The invariants hold its replicas to what they had.
#include <fmt/core.h>

#include "io/random.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class BadFilesWorkload : public Workload {
 public:
  explicit BadFilesWorkload(SimRun& run) : run_(run) {}

  std::string check() override {
    const NodeId id = node_with_bad_disk(run_.options.seed, nodes_of(run_.options));
    const auto is_out = [&]() -> std::string {
      const bool is_in =
          run_.cluster.is_up(id) && run_.cluster.node(id)->ready() && run_.cluster.newest_view()->find_node(id)->member;
      return is_in ? "" : fmt::format("L1: node {} is no member again", id);
    };
    const std::string out = run_.until_none(is_out, 30s);
    return out.empty() ? run_.until_none([&] { return suspect_replica(id); }, 30s) : out;
  }

 private:
  /// Doubt ends with the segments that were open at the damage.
  std::string suspect_replica(NodeId id) const {
    const metadata::ViewPtr view = run_.cluster.newest_view();
    for (const metadata::PartitionPtr& partition : backup::all_partitions(*view)) {
      const metadata::SegmentInfo& open = partition->last();
      if (open.replicas.size() < 3 || !open.has_replica(id) || !view->original(open, id)) continue;
      const auto replica =
          run_.cluster.node(id)->store_of(*partition).open_segment({partition->id, open.id}, open.base);
      if (replica && (*replica)->status()) continue;
      return fmt::format("L1: node {} still doubts its replica of {} segment {}", id, partition->name, open.id);
    }
    return {};
  }

  SimRun& run_;
};

}  // namespace

std::unique_ptr<Workload> bad_files_workload(SimRun& run) { return std::make_unique<BadFilesWorkload>(run); }

void add_bad_files(const ChaosOptions& options, std::vector<Fault>& faults) {
  io::Random random(options.seed ^ 0xbadu);
  const NodeId node = node_with_bad_disk(options.seed, nodes_of(options));
  for (io::Duration at = random.between(1s, 4s); at < options.duration; at += random.between(500ms, 5s)) {
    faults.push_back({.at = at,
                      .kind = FaultKind::kBadFile,
                      .node = node,
                      .lasts = random.between(20ms, 2s),
                      .choice = random.next()});
  }
}

void add_lost_writes(const ChaosOptions& options, std::vector<Fault>& faults) {
  io::Random random(options.seed ^ 0x1057u);
  const NodeId node = node_with_bad_disk(options.seed, nodes_of(options));
  for (io::Duration at = random.between(1s, 2s); at < options.duration; at += random.between(1s, 3s)) {
    faults.push_back({.at = at,
                      .kind = FaultKind::kLostWrites,
                      .node = node,
                      .lasts = random.between(1s, 4s),
                      .choice = random.next()});
  }
}

}  // namespace walrus::sim
