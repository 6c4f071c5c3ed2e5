// How a cluster begins when every node is told to join: the same command line for all of them.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <set>

#include "metadata/state/uuid_bytes.h"
#include "tests/fakes/test_seed.h"
#include "tests/unit/metadata/service_cluster.h"

namespace walrus::metadata::test {
namespace {

using namespace std::chrono_literals;

std::vector<std::string> addresses_of(std::uint64_t count) {
  std::vector<std::string> addresses;
  for (std::uint64_t id = 1; id <= count; ++id) addresses.push_back(ServiceCluster::address_of(id));
  return addresses;
}

/// All nodes are ready, and vote in the same cluster.
bool formed(ServiceCluster& cluster) {
  std::set<Uuid> clusters;
  for (auto& [id, node] : cluster.nodes) {
    if (!node->up() || !node->service->ready() || node->view()->nodes().size() != cluster.nodes.size()) return false;
    for (const auto& [other, info] : node->view()->nodes()) {
      if (!info.voter) return false;
    }
    clusters.insert(node->view()->cluster_id());
  }
  return clusters.size() == 1;
}

TEST(Joining, NodesThatAreAllGivenTheSameAddressesBeginOneCluster) {
  const std::uint64_t first_seed = test_seed();
  for (std::uint64_t seed = first_seed; seed < first_seed + 30; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    ServiceCluster cluster(seed);
    cluster.network.set_loss(0.05);
    std::vector<std::uint64_t> order{1, 2, 3};
    for (std::size_t i = order.size(); i > 1; --i) std::swap(order[i - 1], order[cluster.world.random().below(i)]);
    for (const std::uint64_t id : order) {
      ASSERT_TRUE(cluster.start(id, addresses_of(3)));
      cluster.world.run_for(cluster.world.random().between(io::Duration(0), io::Duration(400ms)));
      if (cluster.world.random().below(4) != 0) continue;
      cluster.crash(id);  // in the middle of whatever the node has begun
      ASSERT_TRUE(cluster.start(id, addresses_of(3)));
    }
    ASSERT_TRUE(cluster.run_until([&] { return formed(cluster); }, 60s));
  }
}

TEST(Joining, NobodyBeginsAClusterWhileANamedNodeDoesNotAnswer) {
  ServiceCluster cluster(test_seed());
  ASSERT_TRUE(cluster.start(1, addresses_of(3)));
  ASSERT_TRUE(cluster.start(2, addresses_of(3)));
  cluster.world.run_for(60s);
  EXPECT_FALSE(cluster.node(1).cluster_id || cluster.node(2).cluster_id);
  ASSERT_TRUE(cluster.start(3, addresses_of(3)));
  EXPECT_TRUE(cluster.run_until([&] { return formed(cluster); }));
}

TEST(Joining, NobodyBeginsAClusterAloneOrWithNodesThatWereGivenOtherAddresses) {
  ServiceCluster cluster(test_seed());
  ASSERT_TRUE(cluster.start(1, {ServiceCluster::address_of(1)}));
  ASSERT_TRUE(cluster.start(2, {ServiceCluster::address_of(1)}));
  ASSERT_TRUE(cluster.start(3, addresses_of(3)));
  cluster.world.run_for(60s);
  for (std::uint64_t id = 1; id <= 3; ++id) EXPECT_FALSE(cluster.node(id).cluster_id) << id;
}

TEST(Joining, ANodeThatLostItsDiskBeginsNoSecondCluster) {
  ServiceCluster cluster(test_seed());
  for (std::uint64_t id = 1; id <= 3; ++id) ASSERT_TRUE(cluster.start(id, addresses_of(3)));
  ASSERT_TRUE(cluster.run_until([&] { return formed(cluster); }));
  const Uuid first = cluster.node(2).view()->cluster_id();
  // Node 1 comes back with an empty disk while nobody else is there.
  for (std::uint64_t id = 1; id <= 3; ++id) cluster.crash(id);
  cluster.nodes.erase(1);
  ASSERT_TRUE(cluster.start(1, addresses_of(3)));
  cluster.world.run_for(30s);
  EXPECT_FALSE(cluster.node(1).cluster_id);
  ASSERT_TRUE(cluster.start(2, addresses_of(3)));
  cluster.world.run_for(10s);
  EXPECT_FALSE(cluster.node(1).cluster_id);
  ASSERT_TRUE(cluster.start(3, addresses_of(3)));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(3).service->ready(); }));
  // Mark node 1 with its old disk as down, as the controller would, so that the new disk may take its place.
  Command down = set_node_state_command(cluster.node(1), NodeState::kDown);
  for (const auto& [id, node] : cluster.node(3).view()->nodes()) {
    if (id == NodeId(1)) down.mutable_set_node_state()->set_disk_id(uuid_bytes(node.disk_id));
  }
  ASSERT_TRUE(cluster.propose(3, down));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).cluster_id.has_value(); }));
  EXPECT_EQ(cluster.node(1).cluster_id, first);
}

}  // namespace
}  // namespace walrus::metadata::test
