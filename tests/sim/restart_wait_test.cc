// A power cut of all nodes after which one disk lacks its last writes, a second one had missed them, and the third node
// is late or stays away.
#include "storage/offline_reader.h"
#include "tests/sim/disk_story.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

constexpr auto kWait = 12s;

class RestartWait : public DiskStory, public testing::TestWithParam<std::uint64_t> {
 protected:
  RestartWait() : DiskStory(GetParam(), 3, 1'000) { cluster_.set_restart_wait(kWait); }

  void SetUp() override {
    ASSERT_TRUE(form());
    ASSERT_EQ(request("REGISTER a"), "OK");
    for (int i = 0; i < 5; ++i) ASSERT_EQ(put("a"), "OK");
    cluster_.world().run_for(2s);
  }

  /// `last_writes` reach only the leader and `forgetful_`, whose disk is then put back to before them.
  void lose_last_writes(NodeId leader, const std::function<void()>& last_writes) {
    std::vector<NodeId> followers = cluster_.ids();
    std::erase(followers, leader);
    late_ = leader;
    forgetful_ = followers[GetParam() % 2];
    lagging_ = followers[1 - GetParam() % 2];
    cluster_.kill_process(lagging_);
    auto before = cluster_.disk(forgetful_).image_after_power_cut(cluster_.world(), io::CrashModel::kLoseUnsynced, 1);
    last_writes();
    cluster_.kill_process(late_);
    cluster_.put_back(forgetful_, std::move(before));
    restart(forgetful_);
    restart(lagging_);
  }
  void lose_last_record() {
    if (const NodeId leader = leader_of(cluster_, "a"); cluster_.raft_leader() != leader) {
      cluster_.node(*cluster_.raft_leader())->metadata().step_down(leader);
      ASSERT_TRUE(soon([&] { return cluster_.raft_leader() == leader; }));
    }
    lose_last_writes(leader_of(cluster_, "a"), [&] { ASSERT_EQ(put("a"), "OK"); });
  }
  bool has_leader() { return cluster_.raft_leader().has_value(); }
  std::string quarantined_batches(NodeId node) {
    std::string bytes;
    const auto add = [&](const SharedBytes& batch) {
      bytes += batch.view();
      return Status();
    };
    for (const std::string& name : cluster_.disk(node).list("/node/quarantine").value_or(std::vector<std::string>())) {
      EXPECT_TRUE(storage::OfflineReader::read_loose_file(cluster_.disk(node), "/node/quarantine/" + name, add));
    }
    return bytes;
  }

  NodeId late_;
  NodeId forgetful_;
  NodeId lagging_;
};

TEST_P(RestartWait, KeepsACommandThatOnlyALateNodeHas) {
  lose_last_writes(*cluster_.raft_leader(), [&] { ASSERT_EQ(request("REGISTER newest"), "OK"); });
  EXPECT_FALSE(soon([&] { return has_leader(); }, kWait - 2s));
  EXPECT_THAT(told(), testing::HasSubstr(fmt::format("does not vote until it hears from node {}", late_)));
  restart(late_);
  EXPECT_TRUE(soon([&] { return partition("newest") != nullptr; }, 3s));
  expect_writable("a");
  expect_well();
}

TEST_P(RestartWait, KeepsARecordThatOnlyALateNodeHas) {
  lose_last_record();
  // As if it had voted, and gone again before its shards have responded.
  for (const NodeId id : cluster_.up()) cluster_.node(id)->metadata().stop_waiting_for(late_);
  cluster_.world().run_for(kWait - 2s);
  ASSERT_TRUE(has_leader());
  EXPECT_EQ(partition("a")->last().state, metadata::SegmentState::kSealing);
  restart(late_);
  expect_writable("a");
  expect_readable("a");
  EXPECT_TRUE(partition("a")->truncations.empty());
}

TEST_P(RestartWait, EndsAndTheLateNodeKeepsWhatWasCut) {
  lose_last_record();
  const std::string lost = last_acknowledged("a");
  ASSERT_TRUE(soon([&] { return put("a") == "OK"; }, kWait + 8s));
  ASSERT_EQ(partition("a")->truncations.size(), 1U) << "Kafka's consumers are told";
  EXPECT_EQ(partition("a")->truncations[0].end, Offset(5));
  if (GetParam() % 4 >= 2) {  // so that its replica is one too many
    ASSERT_THAT(request("ALTER a replicas=2"), testing::StartsWith("OK"));
  }
  restart(late_);
  expect_well();
  EXPECT_TRUE(soon([&] { return (cluster_.uncut_copy() + cluster_.surplus_copy()).empty(); }));
  EXPECT_THAT(quarantined_batches(late_), testing::HasSubstr(lost));
  EXPECT_THAT(quarantined_batches(late_), testing::Not(testing::HasSubstr(acknowledged_record("a", 4))));
}

TEST_P(RestartWait, IsShortWhenAllNodesReturn) {
  for (const NodeId id : cluster_.ids()) cluster_.cut_power(id, io::CrashModel::kLoseUnsynced);
  for (const NodeId id : cluster_.ids()) restart(id);
  EXPECT_TRUE(soon([&] { return partition("a") != nullptr && partition("a")->last().id != SegmentId(0); }, 3s));
  EXPECT_TRUE(partition("a")->truncations.empty());
}

TEST_P(RestartWait, SkipsANodeThatHasLongBeenDown) {
  const NodeId away(1 + GetParam() % 3);
  cluster_.kill_process(away);
  ASSERT_TRUE(soon([&] { return !cluster_.newest_view()->is_up(away); }));
  expect_writable("a");
  ASSERT_TRUE(soon([&] { return !partition("a")->last().has_replica(away); }, 2 * limits::kRepairGrace));
  const std::vector<NodeId> others = cluster_.up();
  for (const NodeId id : others) cluster_.cut_power(id, io::CrashModel::kLoseUnsynced);
  for (const NodeId id : others) restart(id);
  const io::TimePoint restarted = cluster_.world().now();
  expect_writable("a");
  EXPECT_LT(cluster_.world().now() - restarted, 4s);
  expect_readable("a");
}

TEST_P(RestartWait, DoesNotDelayAFailoverOnceTheLeaderHasReachedTheRestartedReplica) {
  const NodeId leader = leader_of(cluster_, "a");
  const NodeId follower(leader.value() % 3 + 1);
  cluster_.kill_process(follower);
  restart(follower);
  ASSERT_TRUE(soon([&] { return cluster_.node(follower)->ready(); }));
  ASSERT_EQ(put("a"), "OK");
  cluster_.world().run_for(600ms);
  cluster_.kill_process(leader_of(cluster_, "a"));
  const io::TimePoint killed = cluster_.world().now();
  expect_writable("a");
  EXPECT_LT(cluster_.world().now() - killed, 4s);
  EXPECT_TRUE(partition("a")->truncations.empty());
}

TEST_P(RestartWait, DoesNotDelayTheFailoverOfAnIdleSegment) {
  ASSERT_EQ(request("REGISTER empty partitions=6"), "OK");
  const NodeId leader = leader_of(cluster_, "a");
  const NodeId follower(leader.value() % 3 + 1);
  cluster_.kill_process(follower);
  restart(follower);
  ASSERT_TRUE(soon([&] { return cluster_.node(follower)->ready(); }));
  cluster_.world().run_for(1s);
  ASSERT_EQ(leader_of(cluster_, "a"), leader);
  std::vector<std::string> led;
  for (const metadata::PartitionPtr& each : backup::all_partitions(*cluster_.newest_view())) {
    if (each->last().leader == leader) led.push_back(each->name);
  }
  ASSERT_GT(led.size(), 1U);
  cluster_.kill_process(leader);
  const io::TimePoint killed = cluster_.world().now();
  for (const std::string& name : led) expect_writable(name);
  EXPECT_LT(cluster_.world().now() - killed, 4s);
  EXPECT_TRUE(partition("a")->truncations.empty());
}

TEST_P(RestartWait, HoldsForAnIdleSegmentThatTheThirdReplicaLacks) {
  const NodeId leader = leader_of(cluster_, "a");
  const NodeId forgetful(leader.value() % 3 + 1);
  const NodeId lagging(forgetful.value() % 3 + 1);
  auto before = cluster_.disk(forgetful).image_after_power_cut(cluster_.world(), io::CrashModel::kLoseUnsynced, 1);
  cluster_.network().cut(leader, lagging);
  ASSERT_EQ(ask(cluster_, leader, "PUT a only-two-have-it"), "OK");
  cluster_.put_back(forgetful, std::move(before));
  restart(forgetful);
  ASSERT_TRUE(cluster_.world().run_until([&] { return cluster_.node(forgetful)->ready(); }, 5s));
  cluster_.world().run_for(100ms);
  cluster_.kill_process(leader);
  cluster_.network().heal_all();
  (void)soon([&] { return put("a") == "OK"; }, 5s);
  restart(leader);
  expect_writable("a");
  EXPECT_TRUE(soon([&] { return request("FETCH a 5").contains("only-two-have-it"); })) << request("FETCH a 5");
}

INSTANTIATE_TEST_SUITE_P(Seeds, RestartWait, testing::Range<std::uint64_t>(1, 5));

}  // namespace
}  // namespace walrus::sim
