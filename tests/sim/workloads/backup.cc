// The workloads of the bucket. The bucket fails now and then, but stays consistent (S1, S2, S4, S6). Topics are
// restored under new names while faults go on. Some checkpoints are restored as clusters, which all workloads check
// (B1).
#include <fmt/core.h>

#include <list>
#include <map>

#include "tests/sim/bucket_checks.h"
#include "tests/sim/text_client.h"
#include "tests/sim/topic_scan.h"
#include "tests/sim/workloads/stranded_topic.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class BackupWorkload : public Workload {
 public:
  explicit BackupWorkload(SimRun& run) : run_(run), cluster_(run.cluster), bucket_(*run.cluster.bucket()) {}

  void start() override {
    topics_ = run_.partitions();
    seen_ = cluster_.newest_view()->version();
    bucket_.fault_rate = 0.02;
  }
  void tick() override {
    io::Random& random = cluster_.world().random();
    bucket_.down = random.chance(bucket_.down ? 0.6 : 0.03);
    if (timeline_ == 0) timeline_ = cluster_.newest_view()->backup().state.timeline();
    if (random.chance(0.15)) restore_a_topic();
    if (random.chance(0.3)) check_bucket();
    if (random.chance(0.3) && saved_.size() < kMaxRestores) save_newest_checkpoint();
  }
  std::string violation() const override { return wrong_; }
  std::string stop() override {
    bucket_.down = false;
    bucket_.fault_rate = 0;
    return {};
  }
  std::string check() override {
    if (std::string wrong = await_sweep(cluster_); !wrong.empty()) return wrong;
    if (std::string wrong = check_repair(); !wrong.empty()) return wrong;
    if (timeline_ != 0 && cluster_.newest_view()->backup().state.timeline() != timeline_)
      return "S6: the cluster has left its timeline";
    save_newest_checkpoint();
    for (Saved& saved : saved_) {
      if (const std::string wrong = check_restore(saved); !wrong.empty()) return wrong + ", from " + saved.name.key();
    }
    for (const auto& [copy, original] : copies_) {
      if (std::string wrong = check_copy(copy, original); !wrong.empty()) return wrong;
    }
    const bool can_fall_back = cluster_.newest_view()->has(metadata::Feature::kSharedObjects);
    return can_fall_back && run_.options.seed % kSeedsPerFallback == 0 ? check_fallback() : "";
  }
  void count(ChaosReport& report) const override { report.restores += restores_; }

 private:
  static constexpr std::size_t kMaxRestores = 3;  // of each kind, while faults go on
  static constexpr std::uint64_t kSeedsPerFallback = 7;

  /// The bucket as it was when this was its newest checkpoint.
  struct Saved {
    backup::CheckpointName name;
    object_store::SimBucket bucket = {};
  };

  void check_bucket() {
    const backup::CheckReport report = check_kept_checkpoints(cluster_, *run_.invariants.newest_view());
    if (wrong_.empty() && !report.faults.empty()) wrong_ = report.faults.front();
  }

  /// Flips a bit in an object of a segment that stays on the nodes. The scrub must write the object again.
  std::string check_repair() {
    const metadata::ViewPtr view = cluster_.newest_view();
    if (!view->has(metadata::Feature::kCheckedUploads) || cluster_.world().random().chance(0.7)) return {};
    const auto is_settled = [&](const metadata::SegmentInfo& segment) {
      return segment.fully_uploaded() && !segment.remote() && segment.hash != 0 && !segment.upload->has_shared() &&
             segment.upload->timeline() == view->backup().state.timeline();
    };
    for (const metadata::PartitionPtr& partition : backup::all_partitions(*view)) {
      const metadata::TopicInfo& topic = *partition->topic;
      const auto segment = std::ranges::find_if(partition->segments, is_settled);
      if (segment == partition->segments.end() || topic.effective.remote_storage || topic.options.compacted) continue;
      backup::DataName name = backup::DataName::index_of(*segment->upload);
      name.number = 1;
      const auto object = bucket_.objects.find(name.key());
      if (object == bucket_.objects.end()) continue;
      const std::string whole(object->second.view());
      std::string damaged = whole;
      damaged.back() ^= 1;
      object->second = SharedBytes(damaged);
      return run_.until_none(
          [&]() -> std::string {
            const auto now = bucket_.objects.find(name.key());  // retention may have removed it
            return now == bucket_.objects.end() || now->second.view() == whole ? "" : "S1: no repair of " + name.key();
          },
          120s);
    }
    return {};
  }

  void save_newest_checkpoint() {
    const std::vector<backup::CheckpointName> kept = kept_checkpoints(cluster_);
    const auto newest = std::ranges::max_element(kept, {}, &backup::CheckpointName::version);
    if (newest == kept.end() || newest->version <= seen_) return;
    seen_ = newest->version;
    saved_.emplace_back(*newest).bucket.objects = bucket_.objects;
  }

  std::string check_fallback() {
    StrandedTopic topic(run_);
    const Result<backup::CheckpointName> checkpoint = topic.strand();
    if (!checkpoint) return checkpoint.error().detail;
    Saved saved{*checkpoint};
    saved.bucket.objects = bucket_.objects;
    if (std::string wrong = topic.recover(); !wrong.empty()) return wrong;
    return check_restore(saved, &topic);
  }

  /// `stranded` may be null.
  std::string check_restore(Saved& saved, const StrandedTopic* stranded = nullptr) {
    SimCluster restored({.seed = saved.name.version, .nodes = 1, .bucket = &saved.bucket, .bucket_keep = 2s});
    const Result<std::int64_t> since_ms = restore_checkpoint(restored, saved.name);
    if (!since_ms) return "B1: " + since_ms.error().message();
    for (const auto& workload : run_.workloads) {
      if (std::string wrong = workload->check_restored(restored, *since_ms); !wrong.empty()) return wrong;
    }
    ++restores_;
    return stranded != nullptr ? stranded->check_restored(restored) : "";
  }

  /// Nobody waits for the outcome: if the copy is there in the end, it has to be right.
  void restore_a_topic() {
    const std::vector<NodeId> up = cluster_.up();
    io::Random& random = cluster_.world().random();
    const std::string& topic = topics_[random.below(topics_.size())];
    if (up.empty() || copies_.size() == kMaxRestores) return;
    const std::string copy = fmt::format("copy-{}", copies_.size());
    copies_[copy] = topic;
    run_.invariants.expect_restored(copy);
    SimNode& node = *cluster_.node(up[random.below(up.size())]);
    node.loop().post([&node, request = backup::TopicRestore{topic, copy, cluster_.world().environment().wall_ms()}] {
      node.backup().restore(request, [](const Result<std::string>&) {});
    });
  }

  std::string check_copy(const std::string& name, const std::string& of) {
    const metadata::PartitionPtr partition = cluster_.newest_view()->find_partition(name);
    if (!partition) return {};
    const Result<TopicScan> copy = scan_topic(cluster_, name);
    const Result<TopicScan> original = scan_topic(cluster_, of);
    if (!copy || !original) return "B1: " + (copy ? original : copy).error().message();
    for (const auto& [offset, record] : copy->records) {
      const auto there = original->records.find(offset);
      const bool may_be_gone =
          partition->topic->options.compacted || offset < cluster_.newest_view()->find_partition(of)->start();
      if (there != original->records.end() ? there->second == record : may_be_gone) continue;
      return fmt::format("B1: {} has a record at {} that {} does not have", name, offset, of);
    }
    ++restores_;
    return {};
  }

  SimRun& run_;
  SimCluster& cluster_;
  object_store::SimBucket& bucket_;
  std::vector<std::string> topics_;
  backup::Timeline timeline_ = 0;
  metadata::Version seen_ = 0;  // checkpoints up to here are saved, or older than the topics
  std::list<Saved> saved_;
  std::map<std::string, std::string> copies_;  // the original topic of each restored copy
  std::uint64_t restores_ = 0;
  std::string wrong_;
};

class EvictionWorkload : public Workload {
 public:
  explicit EvictionWorkload(SimRun& run) : run_(run) {}

  std::string setup() override {
    for (const std::string& topic : run_.partitions()) {
      if (run_.cluster.newest_view()->find_partition(topic)->topic->options.compacted) continue;
      for (const char* change : {"segment_entries=8", "local.retention.ms=0"}) {
        const std::string reply = ask(run_.cluster, NodeId(1), fmt::format("ALTER {} {}", topic, change));
        if (reply != "OK") return fmt::format("{} could not be altered: {}", topic, reply);
      }
    }
    return {};
  }
  /// Now and then a topic's segments come back to the nodes, and later leave again.
  void tick() override {
    io::Random& random = run_.cluster.world().random();
    const std::vector<NodeId> up = run_.cluster.up();
    const std::vector<std::string>& topics = run_.records->topics();
    if (up.empty() || !random.chance(0.15)) return;
    const char* const value = random.chance(0.5) ? "true" : "false";
    submit(run_.cluster, up[random.below(up.size())],
           fmt::format("ALTER {} remote.storage.enable={}", topics[random.below(topics.size())], value));
  }
  std::string check() override {
    const std::string wrong = expect_evicted();
    return wrong.empty() && run_.cluster.world().random().chance(0.3) ? expect_recalled() : wrong;
  }

 private:
  std::string expect_everywhere(const std::string& value, const std::function<std::string()>& find) {
    for (const std::string& topic : run_.records->topics()) {
      const std::string request = fmt::format("ALTER {} remote.storage.enable={}", topic, value);
      const auto refusal = [&] {
        const std::string reply = ask(run_.cluster, run_.cluster.up().front(), request);
        return reply == "OK" ? "" : fmt::format("L2: {} gets {}", request, reply);
      };
      if (std::string wrong = run_.until_none(refusal, 30s); !wrong.empty()) return wrong;
    }
    return run_.until_none(find, 60s);
  }
  std::string expect_recalled() {
    return expect_everywhere("false", [this]() -> std::string {
      for (const std::string& topic : run_.records->topics()) {
        for (const metadata::SegmentInfo& segment : run_.cluster.newest_view()->find_partition(topic)->segments) {
          if (segment.remote()) return fmt::format("L2: {} segment {} stays in the bucket alone", topic, segment.id);
        }
      }
      return {};
    });
  }
  std::string expect_evicted() {
    const auto kept = [this]() -> std::string {
      for (const std::string& topic : run_.records->topics()) {
        const metadata::PartitionPtr partition = run_.cluster.newest_view()->find_partition(topic);
        const bool is_due = partition->last().base > partition->segments.front().base;
        if (is_due && !partition->segments.front().evicted) return fmt::format("L2: nothing of {} is evicted", topic);
      }
      return {};
    };
    return expect_everywhere("true", kept);
  }

  SimRun& run_;
};

}  // namespace

std::unique_ptr<Workload> backup_workload(SimRun& run) { return std::make_unique<BackupWorkload>(run); }

std::unique_ptr<Workload> eviction_workload(SimRun& run) { return std::make_unique<EvictionWorkload>(run); }

}  // namespace walrus::sim
