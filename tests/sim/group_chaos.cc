#include "tests/sim/group_chaos.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "metadata/state/consumer_groups/group_configs.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/topic_clients.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class GroupChaos {
 public:
  explicit GroupChaos(const ChaosOptions& options)
      : options_(options),
        cluster_({.seed = options.seed, .nodes = nodes_of(options)}),
        workload_(cluster_,
                  {.producers = kTopics, .idempotent = 0, .kafka = 0, .waiting = 0, .readers = 0, .topics = kTopics}) {}

  ChaosReport run() {
    if (!cluster_.form() || !workload_.prepare()) return {.wrong = "the cluster did not form"};
    workload_.set_pause(50ms);
    workload_.start({.acknowledged = [](auto&&...) {}, .delivered = [](auto&&...) {}});
    step();
    nemesis_.emplace(cluster_, faults_of(options_), [this](const std::string& fault) {
      if (options_.verbose) fmt::print("{:8.3f}s: {}\n", now().time_since_epoch() / 1.0s, fault);
    });
    cluster_.network().set_observer([this](const io::SimSent& sent) { nemesis_->on_sent(sent); });
    nemesis_->run_for(options_.duration);
    nemesis_->heal();
    healed_ = true;
    workload_.stop();
    drained_ = false;
    const auto is_over = [this] { return !wrong_.empty() || (drained_ && owners_.size() == kTopics); };
    if (!cluster_.world().run_until(is_over, 120s)) {
      found(drained_ ? "a partition has no owner" : "Q2: records are not done");
    }
    return {.wrong = wrong_,
            .acknowledged = workload_.acknowledged(),
            .unknown = workload_.unknown(),
            .refused = workload_.refused(),
            .delivered = accepted_.size(),
            .faults = nemesis_->done(),
            .tasks = cluster_.world().tasks_run(),
            .fingerprint = cluster_.world().fingerprint(),
            .virtual_time = now().time_since_epoch()};
  }

 private:
  using Verb = cursors::GroupCall::Verb;
  using Type = cursors::Acknowledgement::Type;

  static constexpr std::size_t kTopics = 5;
  static constexpr const char* kName = "group";
  static constexpr const char* kQueue = "queue";
  static constexpr const char* kJobs = "topic-0";
  static constexpr auto kSession = 8s;
  /// A coordinator that was replaced still responds until it misses the Raft leader.
  static constexpr auto kSureOfSession = kSession - 2 * limits::kSuspectAfter;

  /// One request at a time. A response that comes after the next request is lost.
  struct Client {
    std::uint64_t request = 0;
    io::TimePoint next = {};
  };
  struct Member : Client {
    std::string id;
    std::int32_t epoch = 0;
    consumer_groups::TopicPartitions told;
    std::set<consumer_groups::TopicPartition> owned;
    io::TimePoint sure_until;
  };
  struct Worker : Client {
    std::vector<cursors::AcquiredRange> leased;
  };

  io::TimePoint now() { return cluster_.world().now(); }
  std::uint64_t below(std::uint64_t bound) { return cluster_.world().random().below(bound); }
  bool mishap(std::uint64_t one_in) { return !healed_ && below(one_in) == 0; }
  void found(std::string what) {
    if (wrong_.empty()) wrong_ = std::move(what);
  }
  auto on_response(Client& client, io::Duration patience, auto take) {
    client.next = now() + patience;
    return io::on_loop(cluster_.world().environment(),
                       [this, &client, request = ++client.request, take](const auto& response) {
                         if (request != client.request) return;
                         client.next = now() + (healed_ ? 100ms : 0ms);
                         if (!mishap(10)) take(response);
                       });
  }

  void step() {
    timer_ = cluster_.world().environment().after(40ms, [this] { step(); });
    const std::vector<NodeId> up = cluster_.up();
    if (up.empty()) return;
    for (Member& member : members_) {
      const NodeId coordinator = metadata::coordinator_of(*cluster_.node(up[below(up.size())])->view(), kName);
      if (member.next <= now() && cluster_.is_up(coordinator)) beat(member, *cluster_.node(coordinator));
    }
    for (std::size_t i = 0; i < workers_.size(); ++i) {
      if (workers_[i].next <= now()) work(workers_[i], i + 1, *cluster_.node(up[below(up.size())]));
    }
    check_done_records();
  }

  // The consumer group.

  void beat(Member& member, SimNode& node) {
    if (mishap(400)) begin_again(member);  // it dies
    if (member.id.empty()) member.id = fmt::format("member-{}", ++names_);
    if (below(3) == 0) member.owned = {member.told.begin(), member.told.end()};
    consumer_groups::MemberHeartbeat request{
        .member = {member.id},
        .epoch = member.epoch,
        .session_timeout = kSession,
        .rebalance_timeout = 1h,
        .topics = workload_.topics(),
        .assignor = options_.seed % 2 == 0 ? "uniform" : "range",
        .owned = consumer_groups::TopicPartitions(member.owned.begin(), member.owned.end())};
    const bool leaves = mishap(30);
    if (leaves) {
      request.epoch = consumer_groups::kLeaveEpoch;
      begin_again(member);
    }
    node.coordinator_of(kName).heartbeat(
        kName, std::move(request), on_response(member, 1s, [this, &member, leaves, sent = now()](const auto& result) {
          if (!leaves) on_heartbeat(member, result, sent);
        }));
  }

  static void begin_again(Member& member) { member = {Client(member)}; }

  void on_heartbeat(Member& member, const consumer_groups::HeartbeatResult& result, io::TimePoint sent) {
    using enum consumer_groups::GroupError;
    if (result.error == kUnknownMemberId || result.error == kFencedMemberEpoch) {
      if (now() < member.sure_until) found(fmt::format("C4: {} was fenced within its session", member.id));
      begin_again(member);
    }
    if (result.error != kNone) return;
    member.epoch = result.epoch;
    member.sure_until = sent + kSureOfSession;
    member.told = result.assignment.value_or(member.told);
    member.owned.insert(member.told.begin(), member.told.end());
    owners_.clear();
    for (const Member& one : members_) {
      for (const consumer_groups::TopicPartition& partition : one.owned) {
        if (now() >= one.sure_until || owners_.emplace(partition, one.id).second) continue;
        found(fmt::format("C4: {} and {} own topic {}", owners_[partition], one.id, partition.topic));
      }
    }
  }

  // The share group.

  cursors::GroupCall next_call(Worker& worker, std::uint64_t member) {
    // Without a limit of attempts, only an acknowledgement makes a record done.
    if (!has_queue_) return {.verb = Verb::kQueue, .group = kQueue, .queue = {.visible_ms = 2'000}};
    cursors::GroupCall call{.verb = Verb::kAcquire,
                            .group = kQueue,
                            .records = healed_ ? 50U : 4U,
                            .bytes = 10'000,
                            .share = {.holder = {member, 1}, .whole_batches = below(2) == 0}};
    if (!worker.leased.empty()) call.verb = mishap(10) ? Verb::kRelease : Verb::kAcknowledge;
    for (const cursors::AcquiredRange& range : std::exchange(worker.leased, {})) {
      for (Offset record = range.first; record <= range.last && call.verb == Verb::kAcknowledge; record += 1) {
        const Type type = mishap(5) ? Type::kRelease : mishap(8) ? Type::kRenew : Type::kAccept;
        call.share.acknowledgements.push_back({record, record, type});
        if (type == Type::kAccept) accepted_.insert(record);
      }
    }
    return call;
  }

  void work(Worker& worker, std::uint64_t member, SimNode& node) {
    const cursors::GroupCall call = next_call(worker, member);
    const auto take = [this, &worker, call, sent = now()](const Result<cursors::GroupResponse>& response) {
      if (!response) return;
      has_queue_ = true;
      for (const cursors::Acknowledgement& one : call.share.acknowledgements) {
        if (one.type == Type::kAccept) confirmed_.emplace(one.first, now());
      }
      worker.leased = response->acquired;
      drained_ = worker.leased.empty() && response->end > Offset(0) && response->first == response->end;
      for (const cursors::AcquiredRange& range : worker.leased) {
        for (auto done = confirmed_.lower_bound(range.first); done != confirmed_.upper_bound(range.last); ++done) {
          if (done->second < sent) found(fmt::format("Q1: {} is done and was given again", done->first));
        }
      }
    };
    node.broker_of(kJobs).group(kJobs, {.call = call, .done = on_response(worker, 3s, take)});
    node.broker_of(kJobs).flush();
  }

  void check_done_records() {
    const metadata::ViewPtr view = cluster_.newest_view();
    const metadata::PartitionPtr jobs = view->find_partition(kJobs);
    const metadata::GroupInfo* const state = jobs ? metadata::find_queue(*view, *jobs, kQueue) : nullptr;
    if (state == nullptr) return;
    std::vector<metadata::OffsetRange> done = state->queue->done;
    done.push_back({std::exchange(checked_, state->offset), state->offset});
    for (const auto& [begin, end] : done) {
      for (Offset record = begin; record < end; record += 1) {
        if (!accepted_.contains(record)) found(fmt::format("Q3: {} is done without an acknowledgement", record));
      }
    }
  }

  const ChaosOptions options_;
  SimCluster cluster_;
  TopicClients workload_;
  std::optional<Nemesis> nemesis_;
  std::array<Member, 4> members_{};
  std::array<Worker, 3> workers_{};
  std::map<consumer_groups::TopicPartition, std::string> owners_;
  std::set<Offset> accepted_;                  // a worker has said so
  std::map<Offset, io::TimePoint> confirmed_;  // and has got the response
  Offset checked_;
  std::uint64_t names_ = 0;
  bool has_queue_ = false;
  bool healed_ = false;
  bool drained_ = false;
  std::string wrong_;
  io::Timer timer_;
};

}  // namespace

ChaosReport run_group_chaos(const ChaosOptions& options) { return GroupChaos(options).run(); }

}  // namespace walrus::sim
