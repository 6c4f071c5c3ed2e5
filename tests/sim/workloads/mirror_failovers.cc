// Two more clusters, each under faults of its own, take turns as the active site and its standby. Meanwhile records,
// retention, partitions and a group's offsets change at the active one. After a forced promotion both sites take
// writes until the old one is reversed.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <functional>
#include <map>
#include <optional>
#include <span>

#include "kafka_protocol/offsets.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/text_client.h"
#include "tests/sim/topic_scan.h"
#include "tests/sim/transactions/kafka_client.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kChangesOfRoles = 4;
constexpr std::uint32_t kMostMirroredPartitions = 4;
constexpr auto kSiteFaultsLast = 150s;
constexpr auto kSiteStep = 50ms;

struct Site {
  Site(std::uint64_t seed, SimCluster& in_world_of)
      : cluster({.seed = seed, .frequent_snapshots = seed % 2 == 0, .source = &in_world_of}) {}

  /// Works even while all nodes are down.
  metadata::ViewPtr view() {
    const metadata::ViewPtr now = cluster.newest_view();
    if (now && now->version() > newest->version()) newest = now;
    return newest;
  }
  metadata::TopicPtr topic() { return view()->find_topic("t"); }
  metadata::PartitionPtr partition(std::uint32_t index) { return view()->find_partition(*topic(), index); }

  std::optional<Nemesis> nemesis;  // it hears the cluster's last messages
  SimCluster cluster;
  KafkaClient kafka{cluster};
  io::RunningFlow committing;
  metadata::ViewPtr newest = metadata::View::empty();
  bool takes_writes = false;
};

struct SiteWrite {
  std::uint32_t partition;
  std::string value;
  std::shared_ptr<Sink> sink;

  std::optional<Offset> acknowledged_at() const {
    std::uint64_t offset = 0;
    if (!sink->text || !sink->text->starts_with("OK")) return std::nullopt;
    std::from_chars(sink->text->data() + sink->text->find_first_of("0123456789"),
                    sink->text->data() + sink->text->size(), offset);
    return Offset(offset);
  }
  bool is_in(const TopicScan& scan) const {
    const auto found = scan.records.find(*acknowledged_at());
    return found != scan.records.end() && found->second.value == value;
  }
};

class FailoversWorkload : public Workload {
 public:
  explicit FailoversWorkload(SimRun& run)
      : run_(run), sites_{Site(run.options.seed + 1'000'000, run.cluster), Site(~run.options.seed, run.cluster)} {
    sites_[0].cluster.set_source(sites_[1].cluster);
    sites_[1].cluster.set_source(sites_[0].cluster);
  }

  std::string check() override {
    std::string wrong = begin();
    for (int turn = 0; turn < kChangesOfRoles && wrong.empty(); ++turn) wrong = change_roles();
    for (Site& site : sites_) {
      site.committing.cancel();
      for (const NodeId node : site.cluster.up()) site.cluster.kill_process(node);  // later checks need not wait for it
    }
    return violation_.empty() ? wrong : violation_;
  }
  void count(ChaosReport& report) const override {
    for (const SiteWrite& write : writes_) ++(write.acknowledged_at() ? report.acknowledged : report.unknown);
  }

 private:
  io::Random& random() { return run_.cluster.world().random(); }
  std::string mirror_settings() {
    return fmt::format("m source={},{} refresh_ms=2000 topics=t keep_deleted={:d}", kafka_address_of(NodeId(1)),
                       kafka_address_of(NodeId(2)), random().chance(0.5));
  }

  std::string begin() {
    for (Site& site : sites_) {
      if (!site.cluster.form()) return "a site did not form";
    }
    if (std::string wrong = insist(*active_, "REGISTER t partitions=2"); !wrong.empty()) return wrong;
    if (std::string wrong = insist(*standby_, "MIRROR ADD " + mirror_settings()); !wrong.empty()) return wrong;
    if (std::string wrong = insist(*standby_, "MIRROR VERIFY mirror=m", R"("complete":true)"); !wrong.empty()) {
      return wrong;
    }
    for (Site& site : sites_) {
      site.nemesis.emplace(site.cluster,
                           draw_faults(random().below(UINT32_MAX), site.cluster.ids().size(), kSiteFaultsLast),
                           [](const std::string&) {});
      site.cluster.network().set_observer([&site](const io::SimSent& sent) { site.nemesis->on_sent(sent); });
    }
    return {};
  }

  std::string change_roles() {
    const bool forced = random().chance(0.6);
    const std::size_t first_write = writes_.size();
    active_->takes_writes = true;
    committed_.clear();
    run_with_changes(*active_);
    active_->takes_writes = forced;
    while (active_->committing.in_flight()) step();
    std::string reply;
    const auto promote = [&] {
      reply = request(*standby_, fmt::format("MIRROR PROMOTE mirror=m force={:d} wait=20000", forced));
      return standby_->topic()->mirror.empty() ? "" : "L1: the promotion does not end: " + reply;
    };
    std::string wrong = until_none(promote);
    const bool is_clean = reply.contains(R"("topics":["t"],"warnings":[])");
    if (wrong.empty() && forced && is_clean) wrong = "M6: a forced promotion has no warning";
    if (wrong.empty() && is_clean) wrong = check_nothing_lost(first_write);
    if (!wrong.empty()) return wrong;

    std::swap(active_, standby_);
    active_->takes_writes = true;
    run_with_changes(*active_);
    wrong = reverse();
    active_->takes_writes = standby_->takes_writes = false;
    if (wrong.empty()) wrong = insist(*standby_, "MIRROR VERIFY mirror=m wait=5000", R"("complete":true)");
    return wrong.empty() ? check_reversal() : wrong;
  }

  std::string reverse() {
    const auto remove = [&] {
      request(*active_, "MIRROR REMOVE m");
      return metadata::find_mirror(*active_->view(), "m") ? "L1: the mirror is not removed" : "";
    };
    if (std::string wrong = until_none(remove); !wrong.empty()) return wrong;
    const std::string command = "MIRROR REVERSE " + mirror_settings() + " wait=5000";
    return until_none([&] {
      const std::string reply = request(*standby_, command + (keeps_deleted_ ? " keep_deleted=1" : ""));
      if (reply.contains("Add the others there first")) {
        request(*active_, fmt::format("ALTER t partitions={}", standby_->topic()->partitions));
      }
      keeps_deleted_ |= reply.contains("only --keep-deleted");
      return reply.contains(R"("finished":true)") ? "" : "L1: the reversal does not end: " + reply;
    });
  }

  // What clients and operators do meanwhile.

  void step() {
    run_.cluster.world().run_for(kSiteStep);
    for (Site& site : sites_) {
      if (site.nemesis) site.nemesis->run_for(0s);
      if (!site.topic()) continue;
      for (std::uint32_t i = 0; i < site.topic()->partitions; ++i) {
        deleted_before_[i] = std::max(deleted_before_[i], site.partition(i)->start());
      }
      const auto partition = static_cast<std::uint32_t>(random().below(site.topic()->partitions));
      if (!site.takes_writes) continue;
      const std::string value = fmt::format("v{}", writes_.size());
      writes_.push_back(
          {partition, value, send(site, fmt::format("APPEND {} {}", site.partition(partition)->name, value))});
    }
  }

  void run_with_changes(Site& site) {
    for (std::uint64_t steps = 40 + random().below(160); steps > 0; --steps) {
      step();
      const auto index = static_cast<std::uint32_t>(random().below(site.topic()->partitions));
      const metadata::PartitionPtr partition = site.partition(index);
      if (random().chance(0.01)) {
        send(site, fmt::format("ALTER t retention_records={}", random().chance(0.6) ? 0 : 200));
      }
      if (random().chance(0.01)) {
        send(site, fmt::format("ALTER t retention.ms={}", 3'600'000 * (24 + random().below(24))));
      }
      if (random().chance(0.003)) {
        send(site, fmt::format("TRIM {} {}", partition->name, partition->last().base.value() / 2));
      }
      if (random().chance(0.005) && site.topic()->partitions < kMostMirroredPartitions) {
        send(site, fmt::format("ALTER t partitions={}", site.topic()->partitions + 1));
      }
      if (random().chance(0.1) && !site.committing.in_flight()) {
        site.committing.start(commit(site, index, partition->last().base));
      }
    }
  }

  io::Flow<> commit(Site& site, std::uint32_t partition, Offset offset) {
    kafka::OffsetCommitRequest message{.group = "g", .topics = {{.name = "t"}}};
    message.topics[0].partitions.push_back(
        {.index = static_cast<std::int32_t>(partition), .offset = static_cast<std::int64_t>(offset.value())});
    KafkaRequest call = kafka_request<kafka::OffsetCommitResponse>(
        8, 2, message,
        [](const kafka::OffsetCommitResponse& response) { return response.topics[0].partitions[0].error; });
    call.group = "g";
    const KafkaError error = co_await site.kafka.call(std::move(call));
    if (error == KafkaError::kNone && &site == active_) {
      committed_[partition] = offset;
    }
  }

  std::shared_ptr<Sink> send(Site& site, const std::string& text) {
    const std::vector<NodeId> up = site.cluster.up();
    return up.empty() ? std::make_shared<Sink>() : submit(site.cluster, up[random().below(up.size())], text);
  }
  std::string request(Site& site, const std::string& text) {
    const std::shared_ptr<Sink> sink = send(site, text);
    for (const io::TimePoint until = now() + 30s; !sink->text && now() < until;) step();
    return sink->text.value_or("ERR nothing");
  }
  io::TimePoint now() const { return run_.cluster.world().now(); }

  std::string until_none(const std::function<std::string()>& find) {
    for (const io::TimePoint until = now() + kSiteFaultsLast + 120s;;) {
      skip_deleted();
      std::string found = find();
      if (found.empty() || now() >= until || !violation_.empty()) return found;
      for (int i = 0; i < 10; ++i) step();
    }
  }
  std::string insist(Site& site, const std::string& text, std::string_view wanted = {}) {
    return until_none([&] {
      const std::string reply = request(site, text);
      return reply.starts_with("OK") && reply.contains(wanted) ? "" : fmt::format("L1: {}: {}", text, reply);
    });
  }

  /// Only deletions at the source are a reason to stop: the sites lose nothing.
  void skip_deleted() {
    const metadata::MirrorPtr mirror = metadata::find_mirror(*standby_->view(), "m");
    if (!mirror) return;
    for (const auto& [id, progress] : mirror->partitions) {
      if (!progress->stopped() || progress->halted()) continue;
      if (!progress->problem().contains("has deleted")) {
        violation_ = "L1: the mirror has stopped: " + progress->problem();
      }
      send(*standby_, "MIRROR SKIP t");
    }
  }

  // Checks.

  /// Retention may overtake a scan, and faults last while it runs.
  Result<TopicScan> scan(Site& site, const std::string& partition) {
    Result<TopicScan> found;
    until_none([&] {
      const bool can_read = site.cluster.up().size() == site.cluster.ids().size();
      found = can_read ? scan_topic(site.cluster, partition, 3s) : fail(ErrorCode::kUnavailable, "a node is down");
      return found ? "" : found.error().message();
    });
    return found;
  }

  /// The promoted topic's own retention may delete records at once.
  std::string check_nothing_lost(std::size_t first_write) {
    const metadata::TopicPtr before = active_->topic();
    const metadata::TopicPtr after = standby_->topic();
    const auto keeps = [](std::uint64_t bound, std::uint64_t wanted) {
      return bound == 0 || (wanted != 0 && bound >= wanted);
    };
    if (after->partitions < before->partitions) return "M6: a partition is missing";
    if (!keeps(after->options.retention_ms, before->options.retention_ms) ||
        !keeps(after->options.retention_records, before->options.retention_records)) {
      return "M6: the promoted topic keeps less than its source";
    }
    const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*standby_->view(), "g");
    for (std::uint32_t i = 0; i < after->partitions; ++i) {
      const Result<TopicScan> copy = scan(*standby_, standby_->partition(i)->name);
      if (!copy) return "M6: " + copy.error().message();
      const Offset start = standby_->partition(i)->start();
      if (after->options.retention_records == 0 && start > active_->partition(i)->start()) {
        return fmt::format("M6: partition {} starts at {}, and its source at {}", i, start,
                           active_->partition(i)->start());
      }
      for (const SiteWrite& write : std::span(writes_).subspan(first_write)) {
        if (write.partition != i || !write.acknowledged_at() || write.acknowledged_at() < start || write.is_in(*copy)) {
          continue;
        }
        return fmt::format("M6: offset {} of partition {} is missing", *write.acknowledged_at(), i);
      }
      const metadata::ConsumerPosition* const position =
          group ? group->positions.find(standby_->partition(i)->id) : nullptr;
      if (committed_.contains(i) && (position == nullptr || position->offset < committed_[i])) {
        return fmt::format("M6: the group's offset {} in partition {} is missing", committed_[i], i);
      }
    }
    return {};
  }

  std::string check_reversal() {
    for (std::uint32_t i = 0; i < standby_->topic()->partitions; ++i) {
      const std::string name = standby_->partition(i)->name;
      std::vector<Result<TopicScan>> scans{scan(*standby_, name), scan(*active_, name)};
      for (Site& site : sites_) {
        const metadata::ViewPtr view = site.view();
        for (const metadata::PartitionInfo* other : view->all_partitions()) {
          if (other->index == i && other->topic->name != "t") scans.push_back(scan(site, other->name));
        }
      }
      for (const Result<TopicScan>& one : scans) {
        if (!one) return "M7: " + one.error().message();
      }
      for (const auto& [offset, record] : scans[0]->records) {
        const auto there = scans[1]->records.find(offset);
        if (there == scans[1]->records.end() ? offset < active_->partition(i)->start() : there->second == record) {
          continue;
        }
        return fmt::format("M7: offset {} of {} is not the source's", offset, name);
      }
      step();  // notes what retention has deleted during the scans
      for (const SiteWrite& write : writes_) {
        if (write.partition != i || !write.acknowledged_at() || write.acknowledged_at() < deleted_before_[i]) continue;
        if (std::ranges::any_of(scans, [&](const Result<TopicScan>& one) { return write.is_in(*one); })) continue;
        return fmt::format("M7: record {} at offset {} of {} is lost", write.value, *write.acknowledged_at(), name);
      }
    }
    return {};
  }

  SimRun& run_;
  std::array<Site, 2> sites_;
  Site* active_ = sites_.data();
  Site* standby_ = &sites_[1];
  std::vector<SiteWrite> writes_;
  std::map<std::uint32_t, Offset> committed_;       // by partition, at the active site since the last reversal
  std::map<std::uint32_t, Offset> deleted_before_;  // by partition, at either site
  bool keeps_deleted_ = false;                      // a refused reversal has asked for --keep-deleted
  std::string violation_;
};

}  // namespace

std::unique_ptr<Workload> mirror_failovers_workload(SimRun& run) { return std::make_unique<FailoversWorkload>(run); }

}  // namespace walrus::sim
