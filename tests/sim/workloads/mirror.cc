// A second cluster mirrors the topics of all other workloads, under faults of its own, while a client tries to write to
// it. One topic may be promoted by force in the middle, and the rest is at the end.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/text_client.h"
#include "tests/sim/topic_scan.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

constexpr auto kInsistFor = 240s;
const std::string kLocalValue = "written-to-the-standby";

class MirrorWorkload : public Workload {
 public:
  explicit MirrorWorkload(SimRun& run)
      : run_(run), standby_({.seed = ~run.options.seed, .frequent_snapshots = true, .source = &run.cluster}) {}

  std::string setup() override {
    if (!standby_.form()) return "the standby did not form";
    partitions_ = run_.partitions();
    std::string topics;
    for (const std::string& name : partitions_) topics += "|" + name;
    const std::string add = fmt::format("MIRROR ADD m source={},{} refresh_ms=2000 topics={}",
                                        kafka_address_of(NodeId(1)), kafka_address_of(NodeId(2)), topics);
    if (std::string refused = insist(add); !refused.empty()) return refused;
    return run_.until_none(
        [&] { return mirror()->partitions.size() == partitions_.size() ? "" : "the mirror lacks topics"; }, 60s);
  }
  void start() override {
    nemesis_.emplace(standby_, draw_faults(~run_.options.seed, standby_.ids().size(), run_.options.duration),
                     [](const std::string&) {});
    standby_.network().set_observer([this](const io::SimSent& sent) { nemesis_->on_sent(sent); });
  }
  void tick() override {
    nemesis_->run_for(0s);
    skip_stopped();
    const std::string& any = partitions_[random().below(partitions_.size())];
    const metadata::TopicPtr topic = standby_.newest_view()->find_topic(any);
    if (forced_.empty() && topic && !topic->options.compacted && random().chance(0.03)) forced_ = any;
    if (!forced_.empty()) send("MIRROR PROMOTE force=1 topics=" + forced_);
    send(fmt::format("PUT {} {}", forced_.empty() || random().chance(0.5) ? any : forced_, kLocalValue));
  }
  std::string violation() const override { return violation_; }
  std::string stop() override {
    nemesis_->heal();
    return {};
  }
  std::string check() override {
    if (std::string wrong = verify_and_promote(); !wrong.empty()) return violation_.empty() ? wrong : violation_;
    for (const std::string& name : partitions_) {
      const Result<TopicScan> original = scan_topic(run_.cluster, name);
      const Result<TopicScan> copy = scan_topic(standby_, name);
      if (!original || !copy) return "M2: " + (original ? copy : original).error().message();
      copied_ += copy->records.size();
      if (std::string wrong = compare(name, *original, *copy); !wrong.empty()) return wrong + ", in " + name;
    }
    for (const NodeId node : standby_.up()) standby_.kill_process(node);  // later checks need not wait for it
    return {};
  }
  void count(ChaosReport& report) const override { report.delivered += copied_; }

 private:
  io::Random& random() { return standby_.world().random(); }
  metadata::MirrorPtr mirror() const { return metadata::find_mirror(*standby_.newest_view(), "m"); }

  void send(const std::string& request) {
    if (const std::vector<NodeId> up = standby_.up(); !up.empty())
      submit(standby_, up[random().below(up.size())], request);
  }
  /// Repeats the request until the reply is OK and contains `wanted`.
  std::string insist(const std::string& request, std::string_view wanted = {}, io::Duration timeout = 30s) {
    const auto attempt = [&] {
      skip_stopped();
      const std::vector<NodeId> up = standby_.up();
      const std::string reply = ask(standby_, up[random().below(up.size())], request, timeout);
      return reply.starts_with("OK") && reply.contains(wanted) ? "" : fmt::format("L1: {}: {}", request, reply);
    };
    return run_.until_none(attempt, kInsistFor, 1s);
  }

  /// After a skip, deleted keys may differ. A forced promotion that was cut short has left its topic halted.
  std::string verify_and_promote() {
    if (!forced_.empty()) {
      const auto finish = [&] {
        send("MIRROR PROMOTE force=1 topics=" + forced_);
        return standby_.newest_view()->find_topic(forced_)->mirror.empty() ? "" : "L1: a forced promotion does not end";
      };
      if (std::string stuck = run_.until_none(finish, 120s, 1s); !stuck.empty()) return stuck;
    }
    const std::string_view complete = R"("complete":true)";
    std::string wrong = insist("MIRROR VERIFY mirror=m wait=5000", complete);
    // The scan downloads each evicted segment, and a second attempt would begin again.
    if (wrong.empty() && skipped_.empty()) {
      wrong = insist("MIRROR VERIFY mirror=m wait=5000 records=1", complete, kInsistFor);
    }
    before_promotion_ = standby_.newest_view();
    return wrong.empty() ? insist("MIRROR PROMOTE mirror=m wait=20000") : wrong;
  }

  /// Only trims and short-lived tombstones are reasons to stop: the source loses nothing.
  void skip_stopped() {
    const metadata::ViewPtr view = standby_.newest_view();
    const metadata::MirrorPtr now = mirror();
    if (!now) return;
    for (const auto& [id, progress] : now->partitions) {
      if (!progress->stopped() || progress->halted()) continue;
      const metadata::PartitionPtr partition = view->find_partition(id);
      if (!progress->problem().contains("tombstones") && !progress->problem().contains("has deleted")) {
        violation_ = fmt::format("L1: the mirror has stopped in {}: {}", partition->name, progress->problem());
      }
      skipped_.insert(partition->topic->name);
      send("MIRROR SKIP " + partition->topic->name);
    }
  }

  static std::map<std::string, std::string> latest_values(const TopicScan& scan) {
    std::map<std::string, std::string> values;
    for (const auto& [offset, record] : scan.records) {
      record.value ? void(values[record.key.value_or("")] = *record.value)
                   : void(values.erase(record.key.value_or("")));
    }
    return values;
  }

  /// A promoted topic applies its retention to its own segments, which need not end where the source's do.
  bool was_trimmed_after_promotion(const std::string& name, Offset offset) const {
    const metadata::PartitionPtr now = standby_.newest_view()->find_partition(name);
    return now->topic->options.retention_bytes > 0 && offset < now->start() &&
           (now->topic->name == forced_ || offset >= before_promotion_->find_partition(name)->start());
  }

  std::string compare(const std::string& name, const TopicScan& original, const TopicScan& copy) const {
    const metadata::PartitionPtr partition = run_.cluster.newest_view()->find_partition(name);
    const bool compacted = partition->topic->options.compacted;
    const bool forced = partition->topic->name == forced_;
    Offset copied_end = copy.end;
    for (const auto& [offset, record] : copy.records) {
      const bool is_local = record.value == kLocalValue;
      if (is_local) copied_end = std::min(copied_end, offset);
      if (is_local ? !forced : offset > copied_end) return fmt::format("M3: offset {} has the wrong writer", offset);
      const auto there = original.records.find(offset);
      const bool may_be_gone = compacted || offset < partition->start();
      if (!is_local && (there == original.records.end() ? !may_be_gone : there->second != record)) {
        return fmt::format("M1: offset {} is not the source's", offset);
      }
    }
    if (std::string wrong = check_cut(*partition, copied_end); !wrong.empty()) return wrong;
    if (!forced && copy.end != original.end) return fmt::format("M2: it ends at {}, not {}", copy.end, original.end);
    for (const auto& [offset, record] : original.records) {
      if (!compacted && offset < copied_end && !copy.records.contains(offset) &&
          !was_trimmed_after_promotion(name, offset))
        return fmt::format("M2: offset {} is missing", offset);
    }
    if (compacted && !std::ranges::includes(latest_values(copy), latest_values(original)))
      return "M2: a key lacks its value";
    if (compacted && !skipped_.contains(name) && latest_values(copy) != latest_values(original))
      return "M2: a deleted key stays";
    return compare_offsets(*partition, copied_end, forced);
  }

  std::string check_cut(const metadata::PartitionInfo& partition, Offset copied_end) const {
    const metadata::ViewPtr view = standby_.newest_view();
    for (const auto& [version, record] : view->mirrors().promotions) {
      const auto topic =
          std::ranges::find(record->topics(), partition.topic->name, &metadata::PromotionRecord::Topic::name);
      if (topic == record->topics().end()) continue;
      const Offset cut(topic->cuts(static_cast<int>(partition.index)));
      const bool is_uncertain = std::ranges::count(topic->uncertain_cuts(), partition.index) > 0;
      // Retention may have deleted the first records that were written after the cut.
      const bool is_hidden = was_trimmed_after_promotion(partition.name, cut) &&
                             copied_end <= view->find_partition(partition.name)->start();
      if (cut == copied_end || ((is_uncertain || is_hidden) && cut < copied_end)) return {};
      return fmt::format("M5: the recorded cut is {}, and the copied records end at {}", cut, copied_end);
    }
    return "M5: its promotion is not recorded";
  }

  std::string compare_offsets(const metadata::PartitionInfo& partition, Offset end, bool forced) const {
    const auto offset_in = [&](const SimCluster& cluster, const std::string& name) {
      const metadata::ViewPtr view = cluster.newest_view();
      const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*view, name);
      const metadata::ConsumerPosition* position =
          group ? group->positions.find(view->find_partition(partition.name)->id) : nullptr;
      return position != nullptr ? position->offset : Offset(0);
    };
    for (const std::string& name : metadata::groups_in_topic(*run_.cluster.newest_view(), partition.topic->id)) {
      const Offset there = offset_in(run_.cluster, name);
      const Offset here = offset_in(standby_, name);
      if (forced ? here > end : here != std::min(there, end))
        return fmt::format("M4: group {} is at {}, and at {} at the source", name, here, there);
    }
    return {};
  }

  SimRun& run_;
  std::optional<Nemesis> nemesis_;  // hears the last messages of the standby site
  SimCluster standby_;
  std::vector<std::string> partitions_;
  std::string forced_;
  metadata::ViewPtr before_promotion_;  // of the standby
  std::set<std::string> skipped_;
  std::string violation_;
  std::uint64_t copied_ = 0;
};

}  // namespace

std::unique_ptr<Workload> mirror_workload(SimRun& run) { return std::make_unique<MirrorWorkload>(run); }

}  // namespace walrus::sim
