// How a node comes back after the loss of its Raft files or of a sealed replica, and when it must not.
#include "storage/layout.h"
#include "tests/sim/disk_story.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

struct WithBucket {
  object_store::SimBucket bucket_;
};

template <std::uint32_t nodes, bool has_bucket>
class HealingStory : public WithBucket, public DiskStory, public testing::TestWithParam<std::uint64_t> {
 protected:
  HealingStory() : DiskStory(GetParam(), nodes, 40, has_bucket ? &bucket_ : nullptr) {}

  void SetUp() override {
    ASSERT_TRUE(form());
    ASSERT_EQ(request("REGISTER a"), "OK");
    for (int i = 0; i < 100; ++i) ASSERT_EQ(put("a", 500), "OK");
    cluster_.world().run_for(2s);
  }
  /// Flips bits in the node's Raft log. A second call undoes the damage.
  void flip_raft_log(NodeId id) { cluster_.disk(id).flip_bits("/node/raft/log-0000000000000001", 10); }
  void damage_raft_of(NodeId id) {
    cluster_.kill_process(id);
    flip_raft_log(id);
  }
  metadata::NodeInfo info(NodeId id) const { return *cluster_.newest_view()->find_node(id); }
  void expect_to_vote_again(const metadata::NodeInfo& before) {
    EXPECT_TRUE(soon([&] { return info(before.id).raft_id != before.raft_id && info(before.id).voter; })) << told();
    EXPECT_EQ(info(before.id).incarnation, before.incarnation);
    expect_well();
  }
  void keep_one_replica_while_two_are_damaged() {
    const NodeId intact(1 + GetParam() % 3);
    const std::string path = file_of({partition("a")->id, SegmentId(0)});
    for (const NodeId id : cluster_.ids()) scrub(id);  // so that the next scrub is far away
    const std::string content = cluster_.disk(intact).read_file(path).value();
    ASSERT_EQ(unread("a"), "");
    for (const NodeId id : cluster_.ids()) {
      if (id != intact) cluster_.disk(id).flip_bits(path, 5'000);
    }
    ASSERT_THAT(request("ALTER a replicas=1"), testing::StartsWith("OK"));
    const auto files = [&] {
      return std::ranges::count_if(cluster_.ids(), [&](NodeId id) { return *cluster_.disk(id).exists(path); });
    };
    EXPECT_TRUE(soon([&] { return files() == 1; }, 90s));
    const std::vector<NodeId> holders = partition("a")->segments.front().replicas;
    ASSERT_EQ(holders.size(), 1U);
    EXPECT_TRUE(cluster_.disk(holders[0]).read_file(path) == content);
    expect_readable("a");
  }
};
using Rejoin = HealingStory<3, false>;
using LoneWithBucket = HealingStory<1, true>;
/// The node that was started without --join.
constexpr NodeId kFounder(1);

TEST_P(Rejoin, ANodeKeepsItsReplicasAndCanLoseItsRaftFilesAgain) {
  for (int time = 0; time < 2; ++time) {
    const metadata::NodeInfo before = info(kFounder);
    cluster_.kill_process(kFounder);
    io::SimDisk& disk = cluster_.disk(kFounder);
    for (const auto names = disk.list("/node/raft"); const std::string& name : *names) {
      ASSERT_TRUE(disk.remove("/node/raft/" + name));
    }
    restart(kFounder);
    expect_to_vote_again(before);
    EXPECT_TRUE(partition("a")->segments.front().has_replica(kFounder));
    EXPECT_EQ(cluster_.node(kFounder)->repair_counters().copied_bytes, 0U);
  }
  expect_readable("a");
}

TEST_P(Rejoin, PowerCutsAtAnyStepDoNotStopIt) {
  const metadata::NodeInfo before = info(kFounder);
  damage_raft_of(kFounder);
  io::SimDisk& disk = cluster_.disk(kFounder);
  for (std::uint64_t steps = 1; steps < 60; ++steps) {
    restart(kFounder);
    std::uint64_t left = steps;
    disk.set_hook([&](const io::SimDisk::Event& event) {
      if (event.path.contains("raft") && left > 0 && --left == 0) disk.power_off();
    });
    cluster_.world().run_until([&] { return left == 0; }, 2s);
    disk.set_hook({});
    cluster_.cut_power(kFounder, io::kAllCrashModels[steps % std::size(io::kAllCrashModels)]);
  }
  restart(kFounder);
  expect_to_vote_again(before);
  expect_readable("a");
}

TEST_P(Rejoin, ADamagedMajorityKeepsItsFilesAndSaysThatItWaits) {
  for (const NodeId id : {NodeId(1), NodeId(2)}) damage_raft_of(id);
  for (const NodeId id : {NodeId(1), NodeId(2)}) restart(id);
  cluster_.world().run_for(30s);
  EXPECT_FALSE(cluster_.raft_leader());
  for (const NodeId id : {NodeId(1), NodeId(2)}) {
    EXPECT_TRUE(cluster_.node(id)->metadata().status().damaged);
    EXPECT_EQ(cluster_.disk(id).exists("/node/quarantine"), false);
  }
  EXPECT_THAT(told(), testing::HasSubstr("its metadata is damaged"));

  const metadata::NodeInfo before = info(kFounder);
  damage_raft_of(NodeId(2));  // its file is whole again
  restart(NodeId(2));
  expect_to_vote_again(before);
  expect_readable("a");
}

TEST_P(Rejoin, ACopyOfTheDirectoryFromBeforeIsRefused) {
  const metadata::NodeInfo before = info(kFounder);
  auto copy = cluster_.disk(kFounder).image_after_power_cut(cluster_.world(), io::CrashModel::kLoseUnsynced, 1);
  damage_raft_of(kFounder);
  restart(kFounder);
  expect_to_vote_again(before);
  cluster_.put_back(kFounder, std::move(copy));
  restart(kFounder);
  EXPECT_TRUE(soon([&] { return !cluster_.is_up(kFounder); }));
  EXPECT_NE(info(kFounder).raft_id, before.raft_id);
}

TEST_P(Rejoin, PowerCutsAloneMakeNoNodeFindDamage) {
  for (int round = 0; round < 12; ++round) {
    for (int i = 0; i < 7 * round; ++i) (void)put("a", i % 3 == 0 ? 30'000 : 20);
    cluster_.world().run_for(round % 4 * 400ms);
    for (const NodeId id : cluster_.ids()) {
      EXPECT_EQ(damage_found(id), 0U);
      cluster_.cut_power(id, io::kAllCrashModels[(round + id.value()) % std::size(io::kAllCrashModels)]);
    }
    for (const NodeId id : cluster_.ids()) restart(id);
    expect_writable("a");
  }
  expect_readable("a");
}

TEST_P(LoneWithBucket, ADamagedOrMissingSealedSegmentComesBackFromTheBucket) {
  ASSERT_TRUE(soon([&] { return partition("a")->segments[1].fully_uploaded(); }));
  io::SimDisk& disk = cluster_.disk(kFounder);
  const auto path = [&](std::uint64_t segment) { return file_of({partition("a")->id, SegmentId(segment)}); };
  const std::string first = disk.read_file(path(0)).value();
  const std::string second = disk.read_file(path(1)).value();
  disk.flip_bits(path(0), 5'000);
  ASSERT_TRUE(disk.remove(path(1)));
  scrub(kFounder);
  expect_readable("a");
  expect_well();
  EXPECT_EQ(cluster_.node(kFounder)->repair_counters().healed, 2U);
  EXPECT_TRUE(soon([&] { return disk.read_file(path(0)) == first && disk.read_file(path(1)) == second; }));
}

TEST_P(LoneWithBucket, NoCheckpointCountsAsWholeWhileRecordsAreMissing) {
  ASSERT_THAT(request("CHECKPOINT"), testing::StartsWith("OK"));
  const std::string open = file_of({partition("a")->id, partition("a")->last().id});
  stop_cleanly(kFounder);
  ASSERT_TRUE(cluster_.disk(kFounder).remove(open));
  restart(kFounder);
  expect_named(ProblemKind::kUnwritable, "a");
  EXPECT_THAT(request("CHECKPOINT wait=1500"), testing::StartsWith("ERR"));
  ASSERT_EQ(request("RECOVER a lose-data"), "OK");
  EXPECT_TRUE(soon([&] { return request("CHECKPOINT").starts_with("OK"); }, 120s));
}

TEST_P(LoneWithBucket, TheLossOfALogsLastSecondIsNoticedIfACheckpointHasIt) {
  io::SimDisk& disk = cluster_.disk(kFounder);
  std::map<std::string, std::string> logs;
  const std::string directory =
      GetParam() % 2 == 0 ? "/node/raft" : log_of(broker::ShardDirectory{.shards = {{}, {}}}.shard_of("a"));
  for (const auto names = disk.list(directory); const std::string& name : *names) {
    if (name.starts_with("log-") || name.ends_with(".wal")) logs[name] = disk.read_file(directory + "/" + name).value();
  }
  ASSERT_EQ(put("a"), "OK");
  ASSERT_THAT(request("CHECKPOINT"), testing::StartsWith("OK"));
  cluster_.kill_process(kFounder);
  for (const auto& [name, older] : logs) ASSERT_TRUE(disk.replace_file(directory + "/" + name, older));
  cluster_.expect_damage(kFounder);
  EXPECT_TRUE(!cluster_.try_restart(kFounder) || damage_found(kFounder) > 0);
}

using FewerReplicas = HealingStory<3, false>;
using FewerReplicasWithBucket = HealingStory<3, true>;

TEST_P(FewerReplicas, TheOnlyIntactReplicaIsNotDeletedAsASurplusOne) {
  keep_one_replica_while_two_are_damaged();
  expect_well();
}

TEST_P(FewerReplicasWithBucket, AnUploadDoesNotCountAsAnIntactReplica) {
  ASSERT_THAT(request("CHECKPOINT"), testing::StartsWith("OK"));
  ASSERT_TRUE(partition("a")->segments.front().fully_uploaded());
  for (auto& [key, bytes] : bucket_.objects) {
    if (key.contains("/data/")) bytes = SharedBytes::copy_of(std::string(bytes.size(), '\0'));
  }
  keep_one_replica_while_two_are_damaged();
}

TEST_P(FewerReplicas, ReplicasThatAreAllDamagedMakeAnIntactOne) {
  const std::string path = file_of({partition("a")->id, SegmentId(0)});
  for (const NodeId id : cluster_.ids()) scrub(id);
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).flip_bits(path, 5'000 * id.value());
  ASSERT_THAT(request("ALTER a replicas=1"), testing::StartsWith("OK"));
  EXPECT_TRUE(
      soon([&] { return cluster_.surplus_copy().empty() && partition("a")->segments[0].replicas.size() == 1; }, 90s));
  expect_readable("a");
  expect_well();
}

TEST_P(FewerReplicas, TheReplicaThatIsKeptHasEachBatchThatAnyHad) {
  const std::string path = file_of({partition("a")->id, SegmentId(0)});
  for (const NodeId id : cluster_.ids()) scrub(id);
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).flip_bits(path, 2'000);
  const std::string best = cluster_.disk(kFounder).read_file(path).value();
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).flip_bits(path, 5'000 * id.value());
  ASSERT_THAT(request("ALTER a replicas=1"), testing::StartsWith("OK"));
  cluster_.world().run_for(150s);
  const std::vector<NodeId> holders = partition("a")->segments.front().replicas;
  ASSERT_EQ(holders.size(), 1U);
  EXPECT_TRUE(cluster_.disk(holders[0]).read_file(path) == best);
  const metadata::Version last_change = partition("a")->segments.front().discarded;
  cluster_.world().run_for(150s);
  EXPECT_EQ(partition("a")->segments.front().discarded, last_change) << "the nodes take turns as the holder";
}

TEST_P(FewerReplicas, DamagedOnesStayInPlaceWhenMoreAreWantedAgain) {
  const std::string path = file_of({partition("a")->id, SegmentId(0)});
  for (const NodeId id : cluster_.ids()) scrub(id);
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).flip_bits(path, 5'000);
  const std::string damaged = cluster_.disk(kFounder).read_file(path).value();
  for (const char* change : {"ALTER a replicas=1", "ALTER a replicas=3"}) {
    ASSERT_THAT(request(change), testing::StartsWith("OK"));
    cluster_.world().run_for(60s);
  }
  for (const NodeId id : cluster_.ids()) EXPECT_TRUE(cluster_.disk(id).read_file(path) == damaged) << id.value();
}

using AllDamaged = HealingStory<3, false>;

TEST_P(AllDamaged, AShortReplicaGivesTheOthersTheBatchThatTheyLack) {
  const NodeId shortened(1 + GetParam() % 3);
  const std::string path = file_of({partition("a")->id, SegmentId(0)});
  const std::string content = cluster_.disk(shortened).read_file(path).value();
  for (const NodeId id : cluster_.ids()) {
    stop_cleanly(id);
    if (id != shortened) cluster_.disk(id).flip_bits(path, 5'000);
    if (id == shortened) {
      ASSERT_TRUE(cluster_.disk(id).replace_file(path, content.substr(0, content.size() - 100)));
    }
    restart(id);
  }
  expect_readable("a");
  for (const NodeId id : cluster_.ids()) scrub(id);
  const auto is_whole = [&](NodeId id) { return cluster_.disk(id).read_file(path) == content; };
  EXPECT_TRUE(soon([&] { return std::ranges::all_of(cluster_.ids(), is_whole); }, 180s)) << told();
}

using IdleFollower = HealingStory<3, false>;

TEST_P(IdleFollower, ItsMissingOpenSegmentIsReplacedWithNoReadOrWrite) {
  const metadata::SegmentInfo open = partition("a")->last();
  const NodeId follower = open.replicas[open.replicas[0] == open.leader ? 1 : 0];
  const std::string path = file_of({partition("a")->id, open.id});
  stop_cleanly(follower);
  ASSERT_EQ(partition("a")->last().id, open.id);
  const std::uint64_t size = cluster_.disk(follower).read_file(path).value().size();
  ASSERT_TRUE(cluster_.disk(follower).remove(path));
  restart(follower);
  EXPECT_TRUE(soon([&] { return cluster_.disk(follower).read_file(path).value_or("").size() == size; })) << told();
  EXPECT_EQ(damage_found(follower), 1U);
  expect_well();
}

INSTANTIATE_TEST_SUITE_P(Seeds, AllDamaged, testing::Range<std::uint64_t>(1, 4));
INSTANTIATE_TEST_SUITE_P(Seeds, FewerReplicas, testing::Range<std::uint64_t>(1, 7));
INSTANTIATE_TEST_SUITE_P(Seeds, FewerReplicasWithBucket, testing::Range<std::uint64_t>(1, 4));
INSTANTIATE_TEST_SUITE_P(Seeds, IdleFollower, testing::Range<std::uint64_t>(1, 3));
INSTANTIATE_TEST_SUITE_P(Seeds, Rejoin, testing::Range<std::uint64_t>(1, 4));
INSTANTIATE_TEST_SUITE_P(Seeds, LoneWithBucket, testing::Range<std::uint64_t>(1, 3));

}  // namespace
}  // namespace walrus::sim
