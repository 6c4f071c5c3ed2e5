// Idle segments change their leader without a seal when a node stops (docs/internals/adr/0032).
#include <gtest/gtest.h>

#include <set>

#include "metadata/state/nodes/health.h"
#include "metadata/state/nodes/placement.h"
#include "tests/sim/invariants.h"
#include "tests/sim/text_client.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class Transfer : public testing::TestWithParam<std::uint64_t> {
 protected:
  static constexpr std::uint32_t kPartitions = 14;  // besides the first, whose name means the whole topic

  void SetUp() override { ASSERT_TRUE(cluster_.form()); }

  void put_into_all(const std::string& value) {
    ASSERT_EQ(ask(cluster_, cluster_.up().front(), fmt::format("REGISTER t partitions={}", kPartitions + 1)), "OK");
    for (std::uint32_t i = 0; i < kPartitions; ++i) {
      ASSERT_EQ(ask(cluster_, cluster_.up().front(), fmt::format("PUT {} {}", name(i), value)), "OK");
    }
    cluster_.world().run_for(2s);
  }
  void expect_in_all(const std::vector<std::string>& values) {
    for (std::uint32_t i = 0; i < kPartitions; ++i) {
      for (const std::string& value : values) {
        EXPECT_EQ(ask(cluster_, cluster_.up().front(), "GET " + name(i)), "OK" + value);
      }
    }
  }
  void hand_over(NodeId node) {
    cluster_.node(node)->announce_stop();
    cluster_.world().run_for(500ms);
    EXPECT_FALSE(metadata::leads_what_others_can(*cluster_.newest_view(), node));
  }
  static std::string name(std::uint32_t index) { return metadata::partition_name("t", index + 1); }
  metadata::SegmentInfo open(std::uint32_t index) const {
    return cluster_.newest_view()->find_partition(name(index))->last();
  }

  SimCluster cluster_{{.seed = GetParam(), .nodes = GetParam() % 2 == 0 ? 3U : 5U, .segment_entries = 1'000'000}};
};

TEST_P(Transfer, ARollingRestartKeepsSegmentsRecordsAndCursors) {
  put_into_all("first");
  const Epoch opened = open(0).epoch;
  expect_in_all({"first"});
  for (const NodeId node : cluster_.ids()) {
    put_into_all("next");
    hand_over(node);
    cluster_.kill_process(node);
    cluster_.world().run_for(3s);
    cluster_.restart(node);
    cluster_.world().run_for(3s);
    EXPECT_EQ(metadata::judge_topics(*cluster_.newest_view()).under_replicated, 0U);
    expect_in_all({"next"});
  }
  std::set<NodeId> leaders;
  for (std::uint32_t i = 0; i < kPartitions; ++i) {
    EXPECT_EQ(open(i).id, SegmentId(0));
    EXPECT_EQ(open(i).opened(), opened) << "retention counts from there";
    leaders.insert(open(i).leader);
  }
  EXPECT_EQ(leaders.size(), cluster_.ids().size());
}

TEST_P(Transfer, AFollowerThatReturnsCatchesUpWithoutARoll) {
  put_into_all("first");
  hand_over(NodeId(2));
  cluster_.kill_process(NodeId(2));
  put_into_all("second");
  cluster_.world().run_for(5s);
  cluster_.restart(NodeId(2));
  cluster_.world().run_for(3s);
  for (std::uint32_t i = 0; i < kPartitions && cluster_.ids().size() == 3; ++i) {
    EXPECT_EQ(open(i).id, SegmentId(0));
    const auto partition = cluster_.newest_view()->find_partition(name(i));
    const storage::Segment* replica = cluster_.node(NodeId(2))->replica(*partition, SegmentId(0));
    ASSERT_NE(replica, nullptr);
    EXPECT_EQ(replica->durable_end(), Offset(2));
  }
  expect_in_all({"first", "second"});
}

TEST_P(Transfer, ANodeThatStaysAwayIsReplaced) {
  put_into_all("first");
  hand_over(NodeId(2));
  cluster_.kill_process(NodeId(2));
  cluster_.world().run_for(limits::kRepairGrace + 25s);
  for (std::uint32_t i = 0; i < kPartitions; ++i) EXPECT_EQ(open(i).has_replica(NodeId(2)), cluster_.ids().size() == 3);
  expect_in_all({"first"});
}

TEST_P(Transfer, AReplicaFromABackupDoesNotLeadFromItsOldEnd) {
  put_into_all("first");
  auto image = cluster_.disk(NodeId(3)).image_after_power_cut(cluster_.world(), io::CrashModel::kLoseUnsynced, 1);
  put_into_all("second");
  cluster_.put_back(NodeId(3), std::move(image));
  cluster_.restart(NodeId(3));
  cluster_.world().run_for(3s);
  hand_over(NodeId(2));
  put_into_all("third");
  expect_in_all({"first", "second", "third"});
}

TEST_P(Transfer, KeepsAllInvariantsWhenNodesFailInTheMiddle) {
  TopicClients workload(cluster_, {.topics = 6, .timeout = 1s});
  Invariants invariants(cluster_);
  cluster_.network().set_observer([&](const io::SimSent& sent) { invariants.on_sent(sent); });
  invariants.watch(workload);
  ASSERT_TRUE(workload.prepare());
  workload.start(invariants.events());
  io::Random& random = cluster_.world().random();
  const auto any_node = [&] { return cluster_.ids()[random.below(cluster_.ids().size())]; };
  std::set<Epoch> transfers;
  for (int round = 0; round < 6; ++round) {
    workload.set_pause(1500ms);  // the clients come back at about the time of the transfer
    cluster_.world().run_for(1200ms + random.below(300) * 1ms);
    workload.set_pause(50ms);
    const NodeId stopping = leader_of(cluster_, workload.topics()[random.below(6)]);
    const NodeId harmed = any_node();
    cluster_.node(stopping)->announce_stop();
    cluster_.world().run_until([&] { return !cluster_.node(stopping)->view()->find_node(stopping)->serves(); }, 1s);
    cluster_.world().run_for(random.below(20'000) * 1us);
    if (round % 4 == 1) cluster_.cut_power(harmed, io::CrashModel::kLoseUnsynced);
    if (round % 4 == 2) cluster_.pause(harmed);
    if (round % 4 == 3) cluster_.network().isolate(harmed);
    cluster_.world().run_for(100ms + random.below(1500) * 1ms);
    for (const std::string& topic : workload.topics()) {
      const metadata::SegmentInfo last = cluster_.newest_view()->find_partition(topic)->last();
      if (last.transferred()) transfers.insert(last.epoch);
    }
    cluster_.network().heal_all();
    cluster_.resume(harmed);
    if (cluster_.is_up(stopping)) cluster_.kill_process(stopping);
    for (const NodeId node : cluster_.ids()) {
      if (!cluster_.is_up(node)) cluster_.restart(node);
    }
    cluster_.world().run_for(2s);
  }
  const io::TimePoint healed = cluster_.world().now();
  EXPECT_TRUE(cluster_.world().run_until([&] { return workload.oldest_progress() > healed; }, 10s)) << "L1";
  workload.stop();
  EXPECT_EQ(workload.check(), "");
  EXPECT_EQ(invariants.violation(), "");
  EXPECT_FALSE(transfers.empty());
}

INSTANTIATE_TEST_SUITE_P(Seeds, Transfer, testing::Range<std::uint64_t>(1, 3));

}  // namespace
}  // namespace walrus::sim
