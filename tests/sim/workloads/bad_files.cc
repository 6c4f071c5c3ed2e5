// One node's files, and the sealed segments of all nodes, are damaged among all other faults. The invariants check the
// replicas against what they had before.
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
  /// A node may doubt only its replicas of the segments that were open when the damage happened.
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

struct Range {
  io::Duration low;
  io::Duration high;
};

/// Adds faults for the node with the bad disk.
void add_faults(const ChaosOptions& options, FaultKind kind, Range pause, Range lasts, std::vector<Fault>& faults) {
  io::Random random(options.seed ^ (0xbadu * static_cast<unsigned>(kind)));
  const NodeId node = node_with_bad_disk(options.seed, nodes_of(options));
  const auto draw = [&random](Range range) { return random.between(range.low, range.high); };
  for (io::Duration at = draw(pause); at < options.duration; at += draw(pause)) {
    faults.push_back({.at = at, .kind = kind, .node = node, .lasts = draw(lasts), .choice = random.next()});
  }
}

}  // namespace

std::unique_ptr<Workload> bad_files_workload(SimRun& run) { return std::make_unique<BadFilesWorkload>(run); }

void add_bad_files(const ChaosOptions& options, std::vector<Fault>& faults) {
  // Walrus assumes that no fault hits both a file and its witness, so a run damages only one of the two kinds.
  const FaultKind files = options.seed % 5 == 4 ? FaultKind::kBadWitness : FaultKind::kBadFile;
  add_faults(options, files, {500ms, 5s}, {20ms, 2s}, faults);
  add_faults(options, FaultKind::kBadSegment, {2s, 8s}, {}, faults);
  add_faults(options, FaultKind::kFailedSync, {3s, 15s}, {500ms, 3s}, faults);
}

void add_lost_writes(const ChaosOptions& options, std::vector<Fault>& faults) {
  add_faults(options, FaultKind::kLostWrites, {1s, 3s}, {1s, 4s}, faults);
}

}  // namespace walrus::sim
