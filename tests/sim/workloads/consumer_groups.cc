// Members of a consumer group of KIP-848, which subscribe to all topics of the run (C4).
#include <fmt/core.h>

#include <array>
#include <map>
#include <set>

#include "tests/sim/workloads/polling_clients.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class ConsumerGroupsWorkload : public PollingClients {
 public:
  using PollingClients::PollingClients;

  void start() override {
    topics_ = run_.partitions();  // each has one
    PollingClients::start();
  }
  std::string check() override {
    return await_goal([this] { return owners_.size() == topics_.size(); }, "C4: a partition has no owner");
  }

 private:
  static constexpr const char* kName = "group";
  static constexpr auto kSession = 8s;
  /// A coordinator that was replaced still responds until it misses the Raft leader.
  static constexpr auto kSureOfSession = kSession - 2 * limits::kSuspectAfter;

  struct Member : Client {
    std::string id;
    std::int32_t epoch = 0;
    consumer_groups::TopicPartitions told;
    std::set<consumer_groups::TopicPartition> owned;
    io::TimePoint sure_until;
  };

  void step() override {
    for (Member& member : members_) {
      const NodeId coordinator = metadata::coordinator_of(*any_node().view(), kName);
      if (member.next <= now() && cluster_.takes_clients(coordinator)) beat(member, *cluster_.node(coordinator));
    }
  }

  void beat(Member& member, SimNode& node) {
    if (mishap(400)) begin_again(member);  // it dies
    if (member.id.empty()) member.id = fmt::format("member-{}", ++names_);
    if (below(3) == 0) member.owned = {member.told.begin(), member.told.end()};
    consumer_groups::MemberHeartbeat request{
        .member = {member.id},
        .epoch = member.epoch,
        .session_timeout = kSession,
        .rebalance_timeout = 1h,
        .topics = topics_,
        .assignor = run_.options.seed % 2 == 0 ? "uniform" : "range",
        .owned = consumer_groups::TopicPartitions(member.owned.begin(), member.owned.end())};
    const bool leaves = mishap(30);
    if (leaves) {
      request.epoch = consumer_groups::kLeaveEpoch;
      begin_again(member);
    }
    node.coordinator_of(kName).assigned_heartbeat(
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

  std::vector<std::string> topics_;
  std::array<Member, 4> members_{};
  std::map<consumer_groups::TopicPartition, std::string> owners_;
  std::uint64_t names_ = 0;
};

}  // namespace

std::unique_ptr<Workload> consumer_groups_workload(SimRun& run) {
  return std::make_unique<ConsumerGroupsWorkload>(run);
}

}  // namespace walrus::sim
