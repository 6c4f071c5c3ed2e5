#include "metadata/state/nodes/placement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {
namespace {

using testing::ElementsAre;

class Placement : public testing::Test {
 protected:
  Placement() {
    for (std::uint64_t node = 1; node <= 4; ++node) join(node, node);
  }
  void apply(const Command& command) { ASSERT_TRUE(state_.apply(++index_, command)); }
  void join(std::uint64_t node, std::uint64_t disk) {
    Command command;
    command.mutable_upsert_node()->set_node_id(node);
    command.mutable_upsert_node()->set_disk_id(uuid_bytes(Uuid(disk, disk)));
    command.mutable_upsert_node()->set_raft_id(100 + disk);
    apply(command);
  }
  void set_state(std::uint64_t node, NodeState state) {
    Command command;
    command.mutable_set_node_state()->set_node_id(node);
    command.mutable_set_node_state()->set_disk_id(uuid_bytes(Uuid(node, node)));
    command.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(state));
    apply(command);
  }
  void degradation(std::uint64_t node, Degradation degradation = Degradation::kDiskFull) {
    Command command;
    command.mutable_set_node_state()->set_node_id(node);
    command.mutable_set_node_state()->set_disk_id(uuid_bytes(Uuid(node, node)));
    command.mutable_set_node_state()->set_trouble(static_cast<std::uint32_t>(degradation));
    apply(command);
  }
  void drain(std::uint64_t node) {
    Command command;
    command.mutable_set_draining()->set_node_id(node);
    command.mutable_set_draining()->set_disk_id(uuid_bytes(Uuid(node, node)));
    command.mutable_set_draining()->set_draining(true);
    apply(command);
  }
  void create(std::uint32_t replicas) {
    Command command;
    command.mutable_create_topic()->set_name("logs");
    command.mutable_create_topic()->set_replicas(replicas);
    apply(command);
  }
  std::vector<NodeId> order(std::uint64_t previous) {
    return placement_order(state_.view()->nodes(), NodeId(previous));
  }
  bool better() { return better_placement_exists(*state_.view(), *state_.view()->find_partition("logs")); }

  ClusterState state_;
  Version index_ = 0;
};

TEST_F(Placement, GoesRoundTheNodesThatAreUp) {
  EXPECT_THAT(order(2), ElementsAre(NodeId(3), NodeId(4), NodeId(1), NodeId(2)));
  EXPECT_THAT(order(9), ElementsAre(NodeId(1), NodeId(2), NodeId(3), NodeId(4)));
  set_state(3, NodeState::kDown);
  EXPECT_THAT(order(2), ElementsAre(NodeId(4), NodeId(1), NodeId(2)));
}

TEST_F(Placement, LeavesOutNodesInTroubleUnlessThereAreNoOthers) {
  degradation(1);
  degradation(3, Degradation::kStopping);
  drain(4);
  EXPECT_THAT(order(2), ElementsAre(NodeId(2)));
  degradation(2);
  EXPECT_THAT(order(2), ElementsAre(NodeId(4))) << "it drains, but serves";
  degradation(4);
  EXPECT_THAT(order(2), ElementsAre(NodeId(3), NodeId(4), NodeId(1), NodeId(2)));
}

TEST_F(Placement, TakesTopicsFromALeaderInTroubleIfAnotherNodeServes) {
  create(3);
  const auto must_go = [this] { return must_hand_over(*state_.view(), *state_.view()->find_partition("logs")); };
  EXPECT_FALSE(must_go());
  degradation(1);
  EXPECT_TRUE(must_go());
  EXPECT_TRUE(leads_what_others_can(*state_.view(), NodeId(1)));
  EXPECT_FALSE(leads_what_others_can(*state_.view(), NodeId(2)));
  for (const std::uint64_t other : {2, 3, 4}) degradation(other);
  EXPECT_FALSE(must_go());
  EXPECT_FALSE(better()) << "all are in trouble";
}

TEST_F(Placement, ANewTopicIsLedByANodeWithoutTrouble) {
  degradation(1);
  degradation(2);
  create(3);
  const SegmentInfo& first = state_.view()->find_partition("logs")->last();
  EXPECT_EQ(first.leader, NodeId(3));
  EXPECT_THAT(first.replicas, ElementsAre(NodeId(3), NodeId(4)));
}

TEST_F(Placement, LeavesOutDrainingNodesUnlessThereAreNoOthers) {
  drain(1);
  drain(3);
  EXPECT_THAT(order(2), ElementsAre(NodeId(4), NodeId(2)));
  set_state(2, NodeState::kDown);
  set_state(4, NodeState::kDown);
  EXPECT_THAT(order(2), ElementsAre(NodeId(3), NodeId(1)));
}

TEST_F(Placement, AnOpenSegmentIsFineWhileItHasAllThatItCanHave) {
  create(3);  // on 1, 2, 3
  EXPECT_FALSE(better());
  set_state(4, NodeState::kDown);
  set_state(3, NodeState::kDown);
  EXPECT_FALSE(better()) << "nobody is there to take the place of node 3";
  set_state(4, NodeState::kUp);
  EXPECT_TRUE(better());
}

TEST_F(Placement, AnOpenSegmentMovesAwayFromNodesThatAreToHoldNothing) {
  create(3);
  drain(1);
  EXPECT_TRUE(better());
}

TEST_F(Placement, AnOpenSegmentStaysWhileTheNextOneWouldHaveTooFewNodes) {
  state_.set_members({{RaftId(101), NodeId(1), "", raft::MemberRole::kVoter},
                      {RaftId(102), NodeId(2), "", raft::MemberRole::kVoter},
                      {RaftId(103), NodeId(3), "", raft::MemberRole::kVoter}});
  set_state(4, NodeState::kDown);
  create(3);
  set_state(2, NodeState::kDown);
  drain(3);
  EXPECT_FALSE(better()) << "of the nodes that stay only node 1 is up";
  set_state(2, NodeState::kUp);
  EXPECT_TRUE(better());
}

TEST_F(Placement, ASlowReplicaIsAvoidedWhenTheNextSegmentWouldDoBetter) {
  create(3);  // on 1, 2, 3, led by 1
  const auto can_leave = [&](std::uint64_t node) {
    return can_avoid_slow_replicas(*state_.view(), *state_.view()->find_partition("logs"), std::vector{NodeId(node)});
  };
  EXPECT_TRUE(can_leave(3)) << "node 4 takes its place";
  set_state(4, NodeState::kDown);
  EXPECT_FALSE(can_leave(3)) << "nobody takes its place";
  EXPECT_TRUE(can_leave(1)) << "another one leads";
  set_state(3, NodeState::kDown);
  EXPECT_TRUE(can_leave(3)) << "the next one would not have it";
}

TEST_F(Placement, AnOpenSegmentMovesAwayFromAReplacedDisk) {
  create(3);
  set_state(4, NodeState::kDown);
  set_state(2, NodeState::kDown);
  join(2, 22);
  EXPECT_TRUE(better()) << "the new disk does not count for it";
}

TEST_F(Placement, ASegmentIsThinWithoutANodeWhenTheOthersThatStayCouldHaveMoreCopies) {
  create(3);  // on 1, 2, 3
  EXPECT_EQ(thin_without(*state_.view(), NodeId(4)), 0u) << "it has none";
  EXPECT_EQ(thin_without(*state_.view(), NodeId(2)), 1u) << "node 4 could have its copy";
  set_state(4, NodeState::kDown);
  EXPECT_EQ(thin_without(*state_.view(), NodeId(2)), 0u) << "there are only two others";
  set_state(4, NodeState::kUp);
  drain(4);
  EXPECT_EQ(thin_without(*state_.view(), NodeId(2)), 0u) << "node 4 gets no copies";
  set_state(3, NodeState::kDown);
  EXPECT_EQ(thin_without(*state_.view(), NodeId(2)), 0u) << "node 1, the only one that stays, has its copy";
}

TEST_F(Placement, NothingMovesWhenAllNodesDrain) {
  create(1);
  for (const std::uint64_t node : {1u, 2u, 3u}) drain(node);
  set_state(4, NodeState::kDown);
  EXPECT_FALSE(better());
}

}  // namespace
}  // namespace walrus::metadata
