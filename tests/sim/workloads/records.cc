// The workloads of plain topics: their writers, and the groups that read the records in order.
#include <map>
#include <utility>

#include "tests/sim/consumers.h"
#include "tests/sim/group_clients.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class RecordsWorkload : public Workload {
 public:
  RecordsWorkload(SimRun& run, TopicClientsOptions options, io::Duration pause)
      : run_(run), pause_(pause), clients_(run.cluster, std::move(options)) {
    clients_.set_pause(pause);
  }
  TopicClients& clients() { return clients_; }

  std::string setup() override {
    run_.invariants.watch(clients_);
    return clients_.prepare() ? "" : "the topics could not be registered";
  }
  void start() override { clients_.start(run_.invariants.events()); }
  std::string stop() override {
    constexpr auto kWritableAgain = 10s;
    io::SimWorld& world = run_.cluster.world();
    const auto has_written = [this] { return clients_.oldest_progress() > run_.healed; };
    const bool alive =
        world.run_until(has_written, std::max<io::Duration>(0s, run_.healed + kWritableAgain + pause_ - world.now()));
    clients_.begin_nothing_new();
    return alive ? "" : "L1: a topic is not writable again" + run_.cluster.open_segments();
  }
  std::string check() override {
    clients_.stop();
    return clients_.check();
  }
  std::string check_restored(SimCluster& restored, std::int64_t since_ms) override {
    return clients_.check_restored(restored, since_ms);
  }
  void count(ChaosReport& report) const override {
    report.acknowledged += clients_.acknowledged();
    report.unknown += clients_.unknown();
    report.refused += clients_.refused();
    report.delivered += clients_.delivered();
  }

 private:
  SimRun& run_;
  const io::Duration pause_;
  TopicClients clients_;
};

/// In the middle of the run every disk has little more than its reserve. Then the operator enlarges them.
class FullDisksWorkload : public RecordsWorkload {
 public:
  explicit FullDisksWorkload(SimRun& run)
      : RecordsWorkload(
            run, {.producers = 1, .idempotent = 0, .readers = 0, .topics = 1, .name = "filler", .padding = 48'000},
            kIdlePause),
        cluster_(run.cluster),
        until_full_(run.options.duration / 3) {}

  void tick() override {
    until_full_ -= 1s;
    const bool is_small = until_full_ <= 0s && until_full_ > -kFullFor;
    clients().set_pause(is_small ? io::Duration(20ms) : kIdlePause);
    for (const NodeId id : cluster_.ids()) is_small ? shrink(id) : enlarge(id);
  }
  std::string stop() override {
    clients().set_pause(kIdlePause);
    return RecordsWorkload::stop();
  }
  std::string check() override {
    const metadata::PartitionPtr filler = cluster_.newest_view()->find_partition(clients().topics().front());
    const auto is_empty = [](const metadata::SegmentInfo& segment) { return segment.end == segment.base; };
    if (const auto empty = std::ranges::count_if(filler->segments, is_empty); empty > kMaxEmptySegments) {
      return fmt::format("R1: {} has {} empty segments after its disks were full", filler->name, empty);
    }
    return RecordsWorkload::check();
  }

 private:
  static constexpr io::Duration kIdlePause = 1s;
  static constexpr io::Duration kFullFor = 6s;
  static constexpr int kMaxEmptySegments = 40;  // other faults leave a few

  /// Leaves alone a disk that a fault has filled.
  void shrink(NodeId id) {
    constexpr std::uint64_t kAmple = 512 * limits::kMiB;
    io::SimDisk& disk = cluster_.disk(id);
    if (disk.capacity() != UINT64_MAX || !cluster_.is_up(id)) return;
    disk.set_capacity(disk.used_bytes() + kAmple);
    disk.set_capacity(disk.capacity() - cluster_.node(id)->volume().available().bytes + 9 * limits::kMiB);
  }
  void enlarge(NodeId id) {
    if (cluster_.disk(id).capacity() > 1) cluster_.disk(id).set_capacity(UINT64_MAX);
  }

  SimCluster& cluster_;
  io::Duration until_full_;
};

class CursorsWorkload : public Workload {
 public:
  explicit CursorsWorkload(SimRun& run) : records_(*run.records), clients_(run.cluster, records_.topics().front()) {}

  void start() override { clients_.start(); }
  std::string stop() override {
    clients_.slow_down();
    return {};
  }
  std::string check() override {
    const auto log = records_.read_log(records_.topics().front());
    if (!log) return log.error().message();
    const bool finished = clients_.finish(log->size());
    const std::string wrong = clients_.check(*log);
    return wrong.empty() && !finished ? "the groups have not read everything" : wrong;
  }

 private:
  TopicClients& records_;
  GroupClients clients_;
};

class ClassicGroupsWorkload : public Workload {
 public:
  explicit ClassicGroupsWorkload(SimRun& run) : records_(*run.records), consumers_(run.cluster, records_.topics()) {}

  void start() override { consumers_.start(); }
  std::string check() override {
    std::map<std::string, std::vector<std::string>> logs;
    for (const std::string& topic : records_.topics()) {
      auto log = records_.read_log(topic);
      if (!log) return log.error().message();
      logs[topic] = std::move(*log);
    }
    return consumers_.finish(logs);
  }
  std::string check_restored(SimCluster& restored, std::int64_t) override {
    return Consumers::check_restored(restored);
  }

 private:
  TopicClients& records_;
  Consumers consumers_;
};

}  // namespace

std::unique_ptr<Workload> records_workload(SimRun& run) {
  auto workload = std::make_unique<RecordsWorkload>(run, TopicClientsOptions(), TopicClients::kUsualPause);
  run.records = &workload->clients();
  return workload;
}

std::unique_ptr<Workload> large_batches_workload(SimRun& run) {
  const TopicClientsOptions options{
      .producers = 1, .idempotent = 0, .readers = 1, .topics = 1, .name = "large", .padding = limits::kWalBypassBytes};
  return std::make_unique<RecordsWorkload>(run, options, 2s);
}

std::unique_ptr<Workload> idle_partitions_workload(SimRun& run) {
  const TopicClientsOptions options{.producers = 4, .idempotent = 1, .readers = 1, .topics = 4, .name = "idle"};
  return std::make_unique<RecordsWorkload>(run, options, 2500ms);
}

std::unique_ptr<Workload> full_disks_workload(SimRun& run) { return std::make_unique<FullDisksWorkload>(run); }

std::unique_ptr<Workload> cursors_workload(SimRun& run) { return std::make_unique<CursorsWorkload>(run); }

std::unique_ptr<Workload> classic_groups_workload(SimRun& run) { return std::make_unique<ClassicGroupsWorkload>(run); }

}  // namespace walrus::sim
