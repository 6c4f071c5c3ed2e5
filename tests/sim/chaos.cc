#include "tests/sim/chaos.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <functional>
#include <optional>

#include "peer.pb.h"
#include "tests/sim/health_checks.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {

using namespace std::chrono_literals;

namespace {

constexpr auto kWholeAgain = 180s;  // time limit for a lost node's copies to be restored
constexpr auto kSpaceIsBack = 30s;  // time limit for surplus copies to be deleted
constexpr std::size_t kMaxViolationBytes = 4'000;
constexpr double kLateShare = 0.3;  // of the sides of broken connections
constexpr auto kLatest = 3s;
constexpr double kReplayed = 0.02;  // of the messages
constexpr auto kScrubbed = 25s;     // within this time, all nodes scrub everything

/// Messages that carry a client's request are executed each time that they arrive, and rely on a connection that
/// delivers nothing twice (io/transport.h). Messages between replicas, members of Raft and readers tolerate a replay.
bool bears_replay(const io::Message& message) {
  return message.type != peer::APPEND && message.type != peer::TAKE && message.type != peer::GROUP;
}

SimClusterOptions cluster_for(const ChaosOptions& options, object_store::SimBucket& bucket) {
  const std::vector<const WorkloadKind*> kinds = workloads_of(options);
  const auto has = [&](std::string_view name) { return std::ranges::count(kinds, name, &WorkloadKind::name) > 0; };
  return {.seed = options.seed,
          .nodes = nodes_of(options),
          .bucket = has("backup") ? &bucket : nullptr,
          .bucket_keep = 4s,
          .level = has("upgrade") ? std::ranges::max(kinds, {}, &WorkloadKind::level)->level : metadata::kKnownLevel,
          .frequent_snapshots = options.seed % 2 == 0,
          .restart_wait = has("lost-writes") ? io::Duration(24h) : SimClusterOptions().restart_wait,
          .small_log_files = !has("overload")};
}

class Chaos {
 public:
  explicit Chaos(const ChaosOptions& options) : options_(options), cluster_(cluster_for(options, bucket_)) {
    cluster_.network().set_observer([this](const io::SimSent& sent) { on_sent(sent); });
    for (const WorkloadKind* kind : workloads_of(options)) run_.workloads.push_back(kind->make(run_));
  }

  ChaosReport run() {
    std::string wrong = setup();
    if (wrong.empty()) wrong = run_with_faults();
    if (wrong.empty()) wrong = each(&Workload::stop);
    if (wrong.empty()) wrong = check_copies();
    if (wrong.empty()) wrong = check_health();
    if (wrong.empty()) wrong = each(&Workload::check);
    if (wrong.empty()) wrong = check_copies();
    if (wrong.empty()) wrong = each(&Workload::violation);
    return report(invariants_.violation().empty() ? wrong : invariants_.violation());
  }

 private:
  /// Runs the step on each workload, up to the first violation.
  std::string each(auto step) {
    for (const auto& workload : run_.workloads) {
      if (!invariants_.violation().empty()) break;
      if (std::string wrong = std::invoke(step, *workload); !wrong.empty()) return wrong;
    }
    return invariants_.violation();
  }

  std::string setup() {
    const auto has_level = [this, level = cluster_for(options_, bucket_).level] {
      return std::ranges::all_of(cluster_.ids(),
                                 [&](NodeId id) { return cluster_.node(id)->view()->level() == level; });
    };
    if (!cluster_.form() || !cluster_.world().run_until(has_level, 30s)) return "the cluster did not form";
    invariants_.watch();
    return each(&Workload::setup);
  }

  std::string run_with_faults() {
    for (const auto& workload : run_.workloads) workload->start();
    cluster_.network().set_late(kLateShare, io::Duration(kLatest));
    // A restarted replica or Raft member believes the first message of its leader. No real connection repeats one from
    // before the restart.
    const bool loses_writes = std::ranges::count(options_.workloads, "lost-writes") > 0;
    cluster_.network().set_replays(kReplayed, io::Duration(kLatest), [loses_writes](const io::Message& message) {
      return bears_replay(message) && !(loses_writes && (message.type == peer::REPLICATE ||
                                                         message.type == peer::BUNDLE || message.type == peer::RAFT));
    });
    nemesis_.emplace(cluster_, faults_of(options_), [this](const std::string& fault) { tell(fault); });
    std::string wrong;
    for (io::Duration left = options_.duration; left > 0s && wrong.empty(); left -= 1s) {
      nemesis_->run_for(1s);
      for (const auto& workload : run_.workloads) workload->tick();
      wrong = each(&Workload::violation);
      if (wrong.empty()) wrong = nemesis_->copies().erased(*run_.invariants.newest_view());
    }
    nemesis_->heal();
    run_.healed = cluster_.world().now();
    return wrong;
  }

  /// Checks in the whole cluster that each segment has the copies that it should have, and no others.
  std::string check_copies() {
    const io::Duration until_scrubbed = run_.healed + kScrubbed - cluster_.world().now();
    if (nemesis_->rotted() && until_scrubbed > 0s) cluster_.world().run_for(until_scrubbed);
    if (std::string erased = nemesis_->copies().erased(*run_.invariants.newest_view()); !erased.empty()) return erased;
    const std::string unhealed = run_.until_none([this] { return nemesis_->copies().unhealed(); }, kWholeAgain);
    if (!unhealed.empty()) return unhealed;
    const std::string missing = run_.until_none([this] { return cluster_.missing_copy(); }, kWholeAgain);
    if (!missing.empty()) return "L1: copies are still missing: " + missing;
    const std::string uncut = run_.until_none([this] { return cluster_.uncut_copy(); }, kScrubbed);
    if (!uncut.empty()) return "I8: " + uncut;
    const std::string surplus = run_.until_none([this] { return cluster_.surplus_copy(); }, kSpaceIsBack);
    return surplus.empty() ? "" : "L2: " + surplus;
  }

  std::string check_health() {
    const std::string told = run_.until_none([this] { return health_of(cluster_).text(); }, kWholeAgain);
    return told.empty() ? "" : "H2: without a fault, not all is well: " + told;
  }

  void on_sent(const io::SimSent& sent) {
    invariants_.on_sent(sent);
    if (nemesis_) nemesis_->on_sent(sent);
    if (options_.trace == nullptr) return;
    const io::Message* content = sent.frame.content ? &*sent.frame.content : nullptr;
    fmt::format_to(std::back_inserter(*options_.trace), "{} {} {}->{} call {} type {} bytes {}\n",
                   cluster_.world().now().time_since_epoch().count(), sent.connection, sent.from, sent.to,
                   sent.frame.call_id, content != nullptr ? content->type : 0, sent.frame.size());
  }

  void tell(const std::string& fault) {
    if (options_.verbose) {
      fmt::print("{:8.3f}s: {}\n", std::chrono::duration<double>(cluster_.world().now().time_since_epoch()).count(),
                 fault);
    }
    if (options_.trace != nullptr) *options_.trace += fault + "\n";
  }

  ChaosReport report(const std::string& wrong) {
    ChaosReport all{.wrong = wrong.substr(0, kMaxViolationBytes),
                    .faults = nemesis_ ? nemesis_->done() : 0,
                    .tasks = cluster_.world().tasks_run(),
                    .fingerprint = cluster_.world().fingerprint(),
                    .virtual_time = cluster_.world().now().time_since_epoch()};
    for (const NodeId id : cluster_.up()) all.healed += cluster_.node(id)->repair_counters().healed;
    for (const auto& workload : run_.workloads) workload->count(all);
    return all;
  }

  const ChaosOptions options_;
  object_store::SimBucket bucket_;
  SimCluster cluster_;
  Invariants invariants_{cluster_};
  SimRun run_{options_, cluster_, invariants_};
  std::optional<Nemesis> nemesis_;
};

}  // namespace

std::size_t nodes_of(const ChaosOptions& options) {
  static constexpr std::array<std::size_t, 8> kSizes = {3, 3, 5, 3, 4, 5, 3, 7};
  return options.nodes != 0 ? options.nodes : kSizes[options.seed % kSizes.size()];
}

std::vector<Fault> faults_of(const ChaosOptions& options) {
  if (options.faults) return *options.faults;
  std::vector<Fault> faults = draw_faults(options.seed, nodes_of(options), options.duration);
  for (const WorkloadKind* kind : workloads_of(options)) {
    if (kind->change_faults != nullptr) kind->change_faults(options, faults);
  }
  std::ranges::sort(faults, {}, &Fault::at);
  return faults;
}

ChaosReport run_chaos(const ChaosOptions& options) { return Chaos(options).run(); }

}  // namespace walrus::sim
