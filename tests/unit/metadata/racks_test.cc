#include "metadata/state/nodes/racks.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <span>
#include <string>
#include <vector>

#include "metadata/state/nodes/placement.h"
#include "tests/fakes/test_seed.h"

namespace walrus::metadata {
namespace {

/// Node n stands in the rack of the n-th letter.
Nodes nodes_in_racks(const std::string& racks) {
  Nodes nodes;
  for (const char rack : racks) {
    const NodeId id(nodes.size() + 1);
    nodes[id].id = id;
    nodes[id].rack = rack;
  }
  return nodes;
}

TEST(Racks, AnyNumberOfReplicasIsInAsManyRacksAsItCanBe) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 500; ++round) {
    std::string racks(1 + random() % 9, 'a');
    for (char& rack : racks) rack = static_cast<char>('a' + random() % 4);
    const Nodes nodes = nodes_in_racks(racks);
    const NodeId leader(1 + random() % racks.size());
    const std::vector<NodeId> order = placement_led_by(nodes, leader);
    ASSERT_EQ(order.front(), leader) << racks;
    ASSERT_TRUE(std::ranges::is_permutation(order, placement_order(nodes, leader))) << racks;
    for (std::size_t replicas = 1; replicas <= order.size(); ++replicas) {
      ASSERT_EQ(count_racks(nodes, std::span(order).first(replicas)), std::min(replicas, count_racks(nodes, order)))
          << racks;
    }
  }
}

TEST(Racks, ASlowNodeIsNotTakenForTheSakeOfItsRack) {
  const NodeId slow(4);
  EXPECT_EQ(placement_led_by(nodes_in_racks("aabc"), NodeId(1), {&slow, 1}),
            (std::vector{NodeId(1), NodeId(3), NodeId(2), slow}));
}

TEST(Racks, TheCopyTooManyIsOneThatSharesItsRack) {
  const std::vector holders = {NodeId(1), NodeId(2), NodeId(3), NodeId(4)};
  EXPECT_EQ(in_fullest_racks(nodes_in_racks("abac"), holders), (std::vector{NodeId(1), NodeId(3)}));
}

}  // namespace
}  // namespace walrus::metadata
