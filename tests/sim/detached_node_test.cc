// A node that is cut off from the majority, as clients of the text protocol see it. The workload "liveness" has
// Kafka's.
#include <gtest/gtest.h>

#include <string>

#include "tests/sim/text_client.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kGoElsewhere = "ERR unavailable: not carried out, try again at another node";

/// The topic `name`, created anew until `leader` leads it.
void create_led_by(SimCluster& cluster, const std::string& name, const std::string& options, NodeId leader) {
  for (int filler = 0; filler < 10; ++filler) {
    ASSERT_EQ(ask(cluster, leader, "REGISTER " + name + " " + options), "OK");
    if (leader_of(cluster, name) == leader) return;
    ASSERT_EQ(ask(cluster, leader, "DELETE " + name), "OK");
    ASSERT_EQ(ask(cluster, leader, "REGISTER " + name + std::to_string(filler)), "OK");
  }
  FAIL() << name;
}

TEST(DetachedNode, SendsClientsAwayAndKeepsWhatOnlyItCanServe) {
  SimCluster cluster({.seed = 5});
  ASSERT_TRUE(cluster.form());
  const NodeId node(2);
  create_led_by(cluster, "shared", "replicas=3", node);
  create_led_by(cluster, "own", "replicas=1", node);
  ASSERT_EQ(ask(cluster, node, "PUT shared first"), "OK");
  const auto waiting = submit(cluster, node, "FETCH shared 1 wait=30000");
  cluster.world().run_for(100ms);

  cluster.network().isolate(node);
  EXPECT_TRUE(ask(cluster, node, "PUT shared perhaps").starts_with("ERR outcome unknown"));
  cluster.world().run_for(2s);
  EXPECT_TRUE(waiting->text.value_or("it still waits").starts_with(kGoElsewhere)) << waiting->text.value_or("");
  for (const char* request : {"PUT shared x", "GET shared", "FETCH shared 1", "COMMIT shared g 1", "REGISTER new"}) {
    const std::string reply = ask(cluster, node, request, 100ms);
    EXPECT_TRUE(reply.starts_with(kGoElsewhere)) << request << ": " << reply;
  }
  EXPECT_EQ(values_of(ask(cluster, node, "FETCH shared 0")), std::vector<std::string>{"first"});
  EXPECT_EQ(ask(cluster, node, "PUT own x"), "OK");
  EXPECT_EQ(ask(cluster, NodeId(1), "PUT shared second"), "OK");

  cluster.network().heal_all();
  cluster.world().run_for(4s);
  EXPECT_EQ(values_of(ask(cluster, node, "FETCH shared 1")), std::vector<std::string>{"second"});
}

TEST(DetachedNode, AMinorityGoesOnWithThePartitionsWhoseQuorumItHas) {
  SimCluster cluster({.seed = 6, .nodes = 5});
  ASSERT_TRUE(cluster.form());
  ASSERT_EQ(ask(cluster, NodeId(1), "REGISTER logs"), "OK");
  const std::vector<NodeId> replicas = cluster.newest_view()->find_partition("logs")->last().replicas;
  cluster.world().run_for(1s);
  cluster.network().partition({replicas[0], replicas[1]});
  cluster.world().run_for(10s);
  for (const NodeId node : {replicas[0], replicas[1]}) {
    EXPECT_TRUE(cluster.node(node)->metadata().client().contact().is_detached());
    EXPECT_EQ(ask(cluster, node, "PUT logs x"), "OK");
  }
}

TEST(DetachedNode, NoNodeIsDetachedWhenAMajorityDiesWithTheLeader) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SimCluster cluster({.seed = seed, .nodes = 5});
    ASSERT_TRUE(cluster.form());
    cluster.world().run_for(cluster.world().random().between(1s, 2s));
    for (const std::uint64_t node : {1, 2, 3}) cluster.kill_process(NodeId(node));
    const auto is_detached = [&] { return cluster.node(NodeId(4))->metadata().client().contact().is_detached(); };
    EXPECT_FALSE(cluster.world().run_until(is_detached, 4s)) << seed;
  }
}

TEST(DetachedNode, ReturnsWhenAVoterWithFewerBrokenLinksLeads) {
  SimCluster cluster({.seed = 8, .nodes = 5});
  ASSERT_TRUE(cluster.form());
  cluster.world().run_for(3s);
  ASSERT_EQ(cluster.raft_leader(), NodeId(1));
  for (const auto& [one, other] : {std::pair(1, 2), std::pair(1, 3), std::pair(4, 5)}) {
    cluster.network().cut(NodeId(one), NodeId(other));
    cluster.network().cut(NodeId(other), NodeId(one));
  }
  cluster.world().run_for(5s);
  for (int second = 0; second < 30; ++second, cluster.world().run_for(1s)) {
    ASSERT_TRUE(cluster.newest_view()->is_up(NodeId(2)) && cluster.newest_view()->is_up(NodeId(3))) << second;
  }
}

TEST(UnstableNode, LeadsNothingForAWhileAfterItsSecondCrash) {
  SimCluster cluster({.seed = 7});
  ASSERT_TRUE(cluster.form());
  const NodeId node(3);
  create_led_by(cluster, "logs", "partitions=2", node);
  cluster.world().run_for(1s);  // for the first probes
  const auto degradation = [&] { return cluster.newest_view()->find_node(node)->degradation; };
  for (const auto expected : {metadata::Degradation::kNone, metadata::Degradation::kUnstable}) {
    ASSERT_EQ(ask(cluster, node, "PUT logs x"), "OK");
    const NodeId leader = leader_of(cluster, "logs");
    cluster.kill_process(node);
    cluster.restart(node);
    EXPECT_TRUE(cluster.world().run_until([&] { return leader != node || leader_of(cluster, "logs") != node; }, 5s));
    cluster.world().run_for(4s);
    EXPECT_EQ(degradation(), expected);
  }
  EXPECT_NE(leader_of(cluster, "logs"), node);
  cluster.world().run_for(10s);
  EXPECT_EQ(degradation(), metadata::Degradation::kNone);
}

}  // namespace
}  // namespace walrus::sim
