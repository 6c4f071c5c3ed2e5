// Leaders whose process or disk fails at a bad moment.
#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/limits.h"
#include "protocol/record.h"
#include "protocol/text.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/text_client.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

/// Some topic that `node` does not lead.
std::string topic_led_beside(SimCluster& cluster, NodeId node) {
  for (int i = 0; i < 10; ++i) {
    const std::string name = "topic-" + std::to_string(i);
    EXPECT_EQ(ask(cluster, NodeId(1), "REGISTER " + name), "OK");
    if (leader_of(cluster, name) != node) return name;
  }
  return {};
}

// The roll that the leader proposed before its restart waits at the Raft leader, which executes it only when the
// segment has one record more than the proposal says.
TEST(LeaderTrouble, ALoneLeaderThatRestartsWhileItsRollIsUnderWayLosesNothing) {
  SimCluster cluster({.seed = 7, .nodes = 3, .replication_factor = 1});
  ASSERT_TRUE(cluster.form());
  const NodeId raft_leader = *cluster.raft_leader();
  const std::string topic = topic_led_beside(cluster, raft_leader);
  ASSERT_FALSE(topic.empty());
  const NodeId leader = leader_of(cluster, topic);
  for (int i = 0; i < 45; ++i) ASSERT_EQ(ask(cluster, leader, "PUT " + topic + " old"), "OK");
  for (const NodeId id : cluster.ids()) {
    if (id != leader && id != raft_leader) cluster.kill_process(id);
  }
  cluster.world().run_for(1500ms);
  cluster.pause(raft_leader);
  std::string records;
  for (int i = 0; i < 10; ++i) {  // more than the segment has room for
    ASSERT_TRUE(protocol::append_record(records, {.value = "new"}));
  }
  submit(cluster, leader, "MPUT " + topic + " 10\n" + records);
  cluster.world().run_for(20ms);
  cluster.kill_process(leader);
  cluster.world().run_for(100ms);
  cluster.restart(leader);
  cluster.world().run_for(30ms);
  cluster.resume(raft_leader);
  ASSERT_TRUE(cluster.world().run_until([&] { return cluster.node(leader)->ready(); }, 10s));
  std::string answer;
  for (int attempt = 0; attempt < 100 && !answer.starts_with("OK"); ++attempt) {
    answer = ask(cluster, leader, "APPEND " + topic + " precious");
    if (!answer.starts_with("OK")) cluster.world().run_for(1ms);
  }
  ASSERT_TRUE(answer.starts_with("OK")) << answer;
  cluster.world().run_for(3s);
  const auto found = values_of(ask(cluster, raft_leader, "FETCH " + topic + " " + answer.substr(2) + " max=1"));
  EXPECT_EQ(found, std::vector<std::string>{"precious"}) << "it was acknowledged";
}

struct Policies {
  const char* name;
  const char* node;
  const char* topic;
};

class HungDisk : public testing::TestWithParam<Policies> {};

TEST_P(HungDisk, OfALeaderIsLeftOutOfTheNextSegment) {
  SimCluster cluster({.seed = 10,
                      .nodes = 3,
                      .replication_factor = 3,
                      .segment_entries = 50,
                      .fsync = parse_sync_policy(GetParam().node).value()});
  ASSERT_TRUE(cluster.form());
  ASSERT_EQ(ask(cluster, NodeId(1), "REGISTER logs" + std::string(GetParam().topic)), "OK");
  const NodeId leader = leader_of(cluster, "logs");
  const NodeId other(leader == NodeId(1) ? 2 : 1);
  ASSERT_EQ(ask(cluster, other, "PUT logs x"), "OK");
  cluster.disk(leader).set_latency(24h, 24h);
  int errors = 0;
  for (int i = 0; i < 70 && errors < 10; ++i) errors += ask(cluster, other, "PUT logs y") == "OK" ? 0 : 1;
  EXPECT_LT(errors, 3);
  EXPECT_NE(leader_of(cluster, "logs"), leader);
}

INSTANTIATE_TEST_SUITE_P(LeaderTrouble, HungDisk,
                         testing::Values(Policies{"Always", "always", ""}, Policies{"NodeNever", "never", ""},
                                         Policies{"TopicNever", "always", " fsync=never"},
                                         Policies{"TopicAlwaysOnNodeNever", "never", " fsync=always"}),
                         [](const auto& each) { return each.param.name; });

/// Raft's files are still written.
void hang_log_volume(io::SimDisk& disk) {
  disk.spare_workers();
  disk.set_latency(24h, 24h);
}

// The other two replicas acknowledge the leader's records. Nobody would ask for a roll before the segment is full.
TEST(LeaderTrouble, ALeaderWhoseDiskHangsGivesTheTopicAway) {
  SimCluster cluster({.seed = 8, .nodes = 3, .replication_factor = 3, .segment_entries = 1'000'000});
  ASSERT_TRUE(cluster.form());
  ASSERT_EQ(ask(cluster, NodeId(1), "REGISTER logs"), "OK");
  const NodeId leader = leader_of(cluster, "logs");
  const NodeId other(leader == NodeId(1) ? 2 : 1);
  ASSERT_EQ(ask(cluster, other, "PUT logs x"), "OK");
  hang_log_volume(cluster.disk(leader));
  EXPECT_EQ(ask(cluster, other, "PUT logs y"), "OK");
  EXPECT_TRUE(cluster.world().run_until([&] { return leader_of(cluster, "logs") != leader; }, 10s));
  EXPECT_EQ(ask(cluster, leader, "PUT logs z"), "OK") << "its clients are served by the next leader";
}

TEST(LeaderTrouble, ANodeWhoseRaftFilesHangTooSendsItsClientsAway) {
  for (const NodeId victim : {NodeId(1), NodeId(2)}) {  // the Raft leader, and a follower
    SimCluster cluster({.seed = 8, .nodes = 3, .replication_factor = 3, .segment_entries = 1'000'000});
    ASSERT_TRUE(cluster.form());
    std::string topic;
    for (int i = 0; topic.empty() || leader_of(cluster, topic) != victim; ++i) {
      topic = "t" + std::to_string(i);
      ASSERT_EQ(ask(cluster, victim, "REGISTER " + topic), "OK");
    }
    ASSERT_EQ(ask(cluster, NodeId(3), "PUT " + topic + " x"), "OK");
    cluster.disk(victim).set_latency(24h, 24h);
    EXPECT_EQ(ask(cluster, NodeId(3), "PUT " + topic + " y"), "OK");
    EXPECT_TRUE(cluster.world().run_until([&] { return leader_of(cluster, topic) != victim; }, 10s));
    cluster.world().run_for(5s);
    EXPECT_TRUE(ask(cluster, victim, "PUT " + topic + " z").contains("not carried out, try again at another node"));
    EXPECT_EQ(ask(cluster, NodeId(3), "PUT " + topic + " z"), "OK");
  }
}

// The disk hangs with as many writes as it takes at once, all of other topics. The last topics have no write in flight
// whose delay anybody could notice.
TEST(LeaderTrouble, ALeaderWhoseDiskHangsForOthersGivesTheTopicAway) {
  SimCluster cluster({.seed = 8, .nodes = 3, .replication_factor = 3, .segment_entries = 1'000'000});
  ASSERT_TRUE(cluster.form());
  std::vector<std::string> led;  // by the first node
  for (int i = 0; led.size() < 14 && i < 60; ++i) {
    const std::string name = "t" + std::to_string(i);
    ASSERT_EQ(ask(cluster, NodeId(1), "REGISTER " + name), "OK");
    if (leader_of(cluster, name) == NodeId(1)) led.push_back(name);
  }
  ASSERT_EQ(led.size(), 14u) << "more than the logs of two shards write at once";
  hang_log_volume(cluster.disk(NodeId(1)));
  const std::string large(limits::kWalSmallWrite, 'x');
  std::vector<std::shared_ptr<Sink>> answers;
  for (const std::string& topic : led) {
    answers.push_back(submit(cluster, NodeId(1), "PUT " + topic + " " + large));
    cluster.world().run_for(10ms);
  }
  const auto answered = [](const auto& sink) { return sink->text.has_value(); };
  EXPECT_TRUE(cluster.world().run_until([&] { return std::ranges::all_of(answers, answered); }, 10s));
  for (const std::string& topic : led) {
    EXPECT_EQ(ask(cluster, NodeId(1), "PUT " + topic + " y"), "OK");
    EXPECT_NE(leader_of(cluster, topic), NodeId(1));
  }
}

}  // namespace
}  // namespace walrus::sim
