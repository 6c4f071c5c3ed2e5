// Nodes that start again at another internal address.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <ranges>

#include "tests/fakes/test_seed.h"
#include "tests/unit/metadata/service_cluster.h"

namespace walrus::metadata::test {
namespace {

using namespace std::chrono_literals;

class MovedNodeTest : public testing::Test {
 protected:
  /// After its restart the node listens at another address. No node answers at the old one.
  void crash_and_move(std::uint64_t id) {
    cluster.crash(id);
    ServiceNode& node = cluster.node(id);
    cluster.network.make_transport(NodeId(99), io::Channel::kNode, node.address, *node.loop).reset();
    node.address = fmt::format("10.0.0.{}:6000", 100 + id);
  }
  void move_node_2_while_node_3_is_down() {
    cluster.form(3);
    cluster.crash(3);
    crash_and_move(2);
    ASSERT_TRUE(cluster.start(2));
    const ServiceNode& node = cluster.node(2);
    ASSERT_TRUE(cluster.run_until(
        [&] { return node.service->ready() && node.view()->find_node(node.id)->peer_address == node.address; }));
  }
  /// All nodes are ready, and know each other's addresses.
  bool all_found() {
    const auto knows_all = [&](const ServiceNode& node) {
      return std::ranges::all_of(std::views::values(cluster.nodes), [&](const auto& other) {
        return node.view()->find_node(other->id)->peer_address == other->address;
      });
    };
    return std::ranges::all_of(std::views::values(cluster.nodes),
                               [&](const auto& node) { return node->service->ready() && knows_all(*node); });
  }

  ServiceCluster cluster{test_seed()};
};

TEST_F(MovedNodeTest, AMovedNodeIsFoundAtItsNewAddress) {
  cluster.form(3);
  const std::uint64_t moved = cluster.await_leader()->id.value();
  crash_and_move(moved);
  ASSERT_TRUE(cluster.start(moved));
  ASSERT_TRUE(cluster.run_until([&] { return all_found(); })) << "nobody was told";
  ASSERT_TRUE(cluster.create_topic(moved, "logs"));
}

TEST_F(MovedNodeTest, AMovedNodeIsFoundByOneThatCanElectNoLeaderWithoutIt) {
  cluster.form(2);
  crash_and_move(2);
  ASSERT_TRUE(cluster.start(2));
  ASSERT_TRUE(cluster.run_until([&] { return all_found(); }));
  ASSERT_TRUE(cluster.create_topic(1, "logs"));
}

TEST_F(MovedNodeTest, NodesThatHaveAllMovedFindEachOtherThroughOneOfThem) {
  cluster.form(5);
  crash_and_move(1);
  ASSERT_TRUE(cluster.create_topic(2, "logs"));  // node 1 lacks this entry, so another node has to lead
  for (const std::uint64_t id : {2, 3, 4, 5}) crash_and_move(id);
  ASSERT_TRUE(cluster.start(1));
  for (const std::uint64_t id : {2, 3, 4, 5}) ASSERT_TRUE(cluster.start(id, {cluster.node(1).address}));
  ASSERT_TRUE(cluster.run_until([&] { return all_found(); }));
  EXPECT_NE(cluster.node(1).view()->find_partition("logs"), nullptr);
}

TEST_F(MovedNodeTest, ANodeThatWasDownWhileTheLeaderMovedFindsIt) {
  ASSERT_NO_FATAL_FAILURE(move_node_2_while_node_3_is_down());
  cluster.node(1).service->step_down(NodeId(2));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(2).service->is_leader(); }));
  cluster.world.run_for(30s);  // node 2 has stopped calling the others
  ASSERT_TRUE(cluster.start(3));
  EXPECT_TRUE(cluster.run_until([&] { return all_found(); }));
}

TEST_F(MovedNodeTest, ANodeThatWasDownWhileAnotherMovedVotesForIt) {
  ASSERT_NO_FATAL_FAILURE(move_node_2_while_node_3_is_down());
  cluster.world.run_for(30s);
  cluster.crash(1);
  ASSERT_TRUE(cluster.start(3));
  EXPECT_TRUE(cluster.run_until([&] { return cluster.node(3).service->ready(); }));
}

}  // namespace
}  // namespace walrus::metadata::test
