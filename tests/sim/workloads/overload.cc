// Overload costs latency, and nothing else (L8). After the run's own faults, the disks, the links or the processors get
// a capacity. A few producers fill it, and then many times as many do. In some runs a node dies meanwhile.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "tests/sim/health_checks.h"
#include "tests/sim/text_client.h"
#include "tests/sim/workloads/pipelined_producer.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

const std::string kBulkTopic = "bulk";
const std::string kLightTopic = "light";
constexpr std::uint32_t kBulkPartitionsOfNode = 4;
constexpr std::size_t kProducersThatSaturate = 2;  // of each node
constexpr double kLeastGoodput = 0.8;              // of the peak; the phases are too short for more
constexpr auto kSlowestLightWrite = 1s;
constexpr auto kLongestFailover = 5s;

struct Capacity {
  std::string_view name;
  std::size_t record_bytes;
  std::uint64_t disk_bytes_per_second = 0;
  std::uint64_t link_bytes_per_second = 0;
  io::Duration task_time{0};
};
constexpr std::array kCapacities = {
    Capacity{.name = "disk", .record_bytes = 64'000, .disk_bytes_per_second = 8'000'000},
    Capacity{.name = "links", .record_bytes = 16'000, .link_bytes_per_second = 3'000'000},
    Capacity{.name = "processors", .record_bytes = 5'000, .task_time = 500us}};

class OverloadWorkload : public Workload {
 public:
  explicit OverloadWorkload(SimRun& run)
      : run_(run),
        cluster_(run.cluster),
        nodes_(static_cast<std::uint32_t>(cluster_.ids().size())),
        capacity_(kCapacities[run.options.seed % kCapacities.size()]) {}

  std::string stop() override {
    cluster_.network().set_late(0, 0s);
    cluster_.network().set_replays(0, 0s, [](const io::Message&) { return false; });
    cluster_.world().run_for(2 * limits::kPeerSilenceLimit);  // replays and broken links of the faults still show
    const auto problems = [this] { return health_of(cluster_).text(); };
    if (const std::string left = run_.until_none(problems, 180s); !left.empty()) return "H2: " + left;
    if (!create(kBulkTopic, kBulkPartitionsOfNode * nodes_) || !create(kLightTopic, nodes_)) {
      return "L1: the topics are not created";
    }
    set_capacity(capacity_);
    const std::string wrong = overload();
    producers_.clear();
    set_capacity({});
    return wrong.empty() ? "" : fmt::format("L8: with a limit on each node's {}, {}", capacity_.name, wrong);
  }

  std::string check() override {
    for (const auto& [partition, names] : acknowledged_) {
      for (auto next = names.begin(); next != names.end();) {
        const std::uint64_t from = next->first;
        const auto values =
            values_of(ask(cluster_, cluster_.up().front(), fmt::format("FETCH {} {}", partition, from)));
        for (; next != names.end() && (next->first == from || next->first < from + values.size()); ++next) {
          if (!values.empty() && values[next->first - from].starts_with(next->second + " ")) continue;
          return fmt::format("I1: {} is not at offset {} of {}", next->second, next->first, partition);
        }
      }
    }
    return {};
  }

 private:
  bool create(const std::string& topic, std::uint32_t partitions) {
    const std::string request = fmt::format("REGISTER {} partitions={} segment_entries=1000000", topic, partitions);
    return ask(cluster_, cluster_.up().front(), request) == "OK";
  }

  void set_capacity(const Capacity& capacity) {
    cluster_.network().set_bandwidth(capacity.link_bytes_per_second);
    for (const NodeId node : cluster_.ids()) {
      cluster_.disk(node).set_bandwidth(capacity.disk_bytes_per_second * (bypasses_log(node) ? 1 : 2));
      if (cluster_.is_up(node)) cluster_.node(node)->loop().set_task_time(capacity.task_time);
    }
  }

  std::string overload() {
    io::Random& random = cluster_.world().random();
    const std::uint64_t term = raft_term();
    add_light_producers();  // they cost a processor as much for a record as the others, so both phases have them
    add_bulk_producers(kProducersThatSaturate * nodes_);
    cluster_.world().run_for(1s);
    const double peak = goodput_of(3s);
    light_pause_ = {};  // the first windows of idle shards may hold a second of such a disk
    add_bulk_producers(kProducersThatSaturate * nodes_ * (random.chance(0.5) ? 9 : 49));
    cluster_.world().run_for(1s);
    const double goodput = goodput_of(6s);
    const auto slowest = std::chrono::duration_cast<std::chrono::milliseconds>(longest_light_pause());
    const std::string figures = fmt::format(
        "{} producers write {:.0f} records a second and a few {:.0f}; {} segments end, {} terms of Raft begin, and a "
        "light writer pauses for {} ms",
        producers_.size() - nodes_, goodput, peak, ended_segments(), raft_term() - term, slowest.count());
    if (run_.options.verbose) fmt::print("{}: {}\n", capacity_.name, figures);
    const bool is_well = goodput >= kLeastGoodput * peak && ended_segments() == 0 && raft_term() == term &&
                         slowest <= kSlowestLightWrite;
    if (!is_well) return figures;
    if (const Health health = health_of(cluster_); !names_only_overload(health)) return "health says: " + health.text();
    return random.chance(0.5) ? lose_node(cluster_.ids()[random.below(nodes_)], random.chance(0.5)) : "";
  }

  bool names_only_overload(const Health& health) const {
    const auto is_overload = [](const Problem& one) { return one.kind == ProblemKind::kOverloaded; };
    const auto names_cause = [this](const Problem& one) {
      return one.cause.contains(capacity_.name) && one.text().contains("The heaviest: bulk-");
    };
    const std::vector<Problem>& problems = health.problems.list();
    return health.nodes.empty() && std::ranges::all_of(problems, is_overload) &&
           std::ranges::any_of(problems, names_cause);
  }

  std::string lose_node(NodeId node, bool freezes) {
    freezes ? cluster_.pause(node) : cluster_.kill_process(node);
    cluster_.world().run_for(kLongestFailover + 1s);
    const auto pause = std::chrono::duration_cast<std::chrono::milliseconds>(longest_light_pause());
    if (run_.options.verbose) fmt::print("without node {}, a light writer pauses for {} ms\n", node, pause.count());
    freezes ? cluster_.resume(node) : cluster_.restart(node);
    if (pause <= kLongestFailover) return {};
    return fmt::format("a light writer pauses for {} ms when node {} {}", pause.count(), node,
                       freezes ? "freezes" : "dies");
  }

  void add_bulk_producers(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      const PipelinedProducer::Options options{
          .id = fmt::format("bulk-{}", producers_.size()),
          .topic = kBulkTopic,
          .partition = static_cast<std::uint32_t>(i % (kBulkPartitionsOfNode * nodes_)),
          .record_bytes = capacity_.record_bytes,
          .in_flight = 5};
      producers_.emplace_back(cluster_, options, [this](const PipelinedProducer::Acknowledged& record) {
        note(kBulkTopic, record);
        ++bulk_records_;
      });
    }
  }

  void add_light_producers() {
    light_served_at_.assign(nodes_, cluster_.world().now());
    for (std::uint32_t partition = 0; partition < nodes_; ++partition) {
      const PipelinedProducer::Options options{.id = fmt::format("light-{}", partition),
                                               .topic = kLightTopic,
                                               .partition = partition,
                                               .record_bytes = 10,
                                               .pause = 50ms};
      producers_.emplace_back(cluster_, options, [this](const PipelinedProducer::Acknowledged& record) {
        note(kLightTopic, record);
        light_pause_ = longest_light_pause();
        light_served_at_[record.partition] = cluster_.world().now();
      });
    }
  }

  void note(const std::string& topic, const PipelinedProducer::Acknowledged& record) {
    const metadata::ViewPtr view = cluster_.newest_view();
    acknowledged_[view->find_partition(*view->find_topic(topic), record.partition)->name][record.offset] = record.name;
  }

  /// Lets the world run, and returns the records a second.
  double goodput_of(std::chrono::seconds time) {
    bulk_records_ = 0;
    cluster_.world().run_for(time);
    return static_cast<double>(bulk_records_) / static_cast<double>(time.count());
  }

  io::Duration longest_light_pause() const {
    return std::max(light_pause_, cluster_.world().now() - std::ranges::min(light_served_at_));
  }

  std::uint64_t raft_term() const {
    std::uint64_t term = 0;
    cluster_.for_each_up([&](SimNode& node) { term = std::max(term, node.metadata().status().current_term); });
    return term;
  }

  std::size_t ended_segments() const {
    const metadata::ViewPtr view = cluster_.newest_view();
    std::size_t ended = 0;
    for (const std::string& topic : {kBulkTopic, kLightTopic}) {
      const metadata::TopicPtr info = view->find_topic(topic);
      for (std::uint32_t index = 0; index < info->partitions; ++index) {
        const metadata::PartitionPtr partition = view->find_partition(*info, index);
        ended += partition->segments.size() - (partition->last().state == metadata::SegmentState::kOpen ? 1 : 0);
      }
    }
    return ended;
  }

  SimRun& run_;
  SimCluster& cluster_;
  const std::uint32_t nodes_;
  const Capacity& capacity_;
  std::map<std::string, std::map<std::uint64_t, std::string>> acknowledged_;  // by partition and offset
  std::uint64_t bulk_records_ = 0;
  std::vector<io::TimePoint> light_served_at_;  // by partition
  io::Duration light_pause_{0};
  std::list<PipelinedProducer> producers_;
};

}  // namespace

std::unique_ptr<Workload> overload_workload(SimRun& run) { return std::make_unique<OverloadWorkload>(run); }

}  // namespace walrus::sim
