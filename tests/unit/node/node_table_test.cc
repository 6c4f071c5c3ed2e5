#include "node/node_table.h"

#include <gtest/gtest.h>

#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::node {
namespace {

/// Node 1, and node 2 with disk (7, 2), in the given state.
metadata::ViewPtr table(metadata::NodeState state) {
  metadata::ClusterState cluster;
  for (const std::uint64_t id : {1, 2}) {
    metadata::Command command;
    auto& node = *command.mutable_upsert_node();
    node.set_node_id(id);
    node.set_disk_id(metadata::uuid_bytes(Uuid(7, id)));
    node.set_raft_id(id);
    node.set_peer_address("127.0.0.1:6000");
    EXPECT_TRUE(cluster.apply(id, command));
  }
  metadata::Command change;
  change.mutable_set_node_state()->set_node_id(2);
  change.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(7, 2)));
  change.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(state));
  EXPECT_TRUE(cluster.apply(3, change));
  return cluster.view();
}

TEST(NodeTable, LetsAMemberWithItsDiskAndAnUnknownNodeThrough) {
  EXPECT_TRUE(check_against_node_table(*table(metadata::NodeState::kUp), NodeId(2), Uuid(7, 2), 1));
  EXPECT_TRUE(check_against_node_table(*table(metadata::NodeState::kDown), NodeId(2), Uuid(7, 2), 1));
  EXPECT_TRUE(check_against_node_table(*table(metadata::NodeState::kUp), NodeId(3), Uuid(7, 3), 1));
}

TEST(NodeTable, WaitsToHearOfAnotherDiskUnderAKnownNodeId) {
  const Status verdict = check_against_node_table(*table(metadata::NodeState::kUp), NodeId(2), Uuid(8, 8), 1);
  ASSERT_FALSE(verdict);
  EXPECT_EQ(verdict.error().code, ErrorCode::kUnavailable);
  EXPECT_NE(verdict.error().detail.find("node 2"), std::string::npos);
}

TEST(NodeTable, RefusesARemovedNode) {
  const Status verdict = check_against_node_table(*table(metadata::NodeState::kRemoved), NodeId(2), Uuid(7, 2), 1);
  ASSERT_FALSE(verdict);
  EXPECT_EQ(verdict.error().code, ErrorCode::kIdentityRefused);
}

TEST(NodeTable, RefusesWhoKnowsLessThanTheClusterKnownOrNot) {
  metadata::ClusterState cluster(2);
  metadata::Command node;
  node.mutable_upsert_node()->set_node_id(2);
  node.mutable_upsert_node()->set_disk_id(metadata::uuid_bytes(Uuid(7, 2)));
  node.mutable_upsert_node()->set_raft_id(1);
  node.mutable_upsert_node()->set_level(2);
  ASSERT_TRUE(cluster.apply(1, node));
  metadata::Command raise;
  raise.mutable_raise_level()->set_level(2);
  ASSERT_TRUE(cluster.apply(2, raise));
  for (const std::uint64_t id : {2, 3}) {
    EXPECT_TRUE(check_against_node_table(*cluster.view(), NodeId(id), Uuid(7, id), 2));
    const Status verdict = check_against_node_table(*cluster.view(), NodeId(id), Uuid(7, id), 1);
    ASSERT_FALSE(verdict);
    EXPECT_EQ(verdict.error().code, ErrorCode::kIdentityRefused);
    EXPECT_NE(verdict.error().detail.find("install a newer walrusd"), std::string::npos);
  }
}

}  // namespace
}  // namespace walrus::node
