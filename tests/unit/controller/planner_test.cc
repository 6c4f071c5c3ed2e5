#include "controller/planner.h"

#include <gtest/gtest.h>

#include "controller/overdue_handovers.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::controller {
namespace {

using metadata::NodeState;
using namespace std::chrono_literals;

constexpr NodeId kSelf{1};
constexpr NodeId kOther{2};

class PlannerTest : public testing::Test {
 protected:
  PlannerTest() {
    for (std::uint64_t node : {1u, 2u}) {
      metadata::Command command;
      auto& upsert = *command.mutable_upsert_node();
      upsert.set_node_id(node);
      upsert.set_disk_id(metadata::uuid_bytes(Uuid(node, node)));
      upsert.set_raft_id(node * 100);
      apply(command);
    }
    liveness_.reset(at(0ms));
  }

  static io::TimePoint at(io::Duration since_start) { return io::TimePoint(since_start); }
  void apply(const metadata::Command& command) { ASSERT_TRUE(state_.apply(++index_, command)); }
  void raise_level() {
    for (std::uint64_t node : {1u, 2u}) {
      metadata::Command known;
      auto& upsert = *known.mutable_upsert_node();
      upsert.set_node_id(node);
      upsert.set_disk_id(metadata::uuid_bytes(Uuid(node, node)));
      upsert.set_raft_id(node * 100);
      upsert.set_level(level_of(metadata::Feature::kDegradation));
      apply(known);
    }
    metadata::Command raise;
    raise.mutable_raise_level()->set_level(level_of(metadata::Feature::kDegradation));
    apply(raise);
  }
  std::vector<metadata::Command> plan(io::Duration now) {
    return plan_node_states(*state_.view(), liveness_, kSelf, at(now));
  }

  metadata::ClusterState state_;
  metadata::Version index_ = 0;
  Liveness liveness_{1s};
};

TEST_F(PlannerTest, GivesANodeNeverHeardOfOnePeriodOfGrace) {
  EXPECT_TRUE(plan(999ms).empty());
  const auto commands = plan(1001ms);
  ASSERT_EQ(commands.size(), 1u);
  EXPECT_EQ(commands[0].set_node_state().node_id(), kOther.value());
  EXPECT_EQ(commands[0].set_node_state().state(), static_cast<std::uint32_t>(NodeState::kDown));
}

TEST_F(PlannerTest, LeavesANodeThatSpeaksAlone) {
  liveness_.heard(kOther, at(5s));
  EXPECT_TRUE(plan(5900ms).empty());
}

TEST_F(PlannerTest, MarksASilentNodeDownOnceAndUpAgainWhenItSpeaks) {
  liveness_.heard(kOther, at(1s));
  auto commands = plan(2100ms);
  ASSERT_EQ(commands.size(), 1u);
  apply(commands[0]);
  EXPECT_TRUE(plan(3s).empty());
  liveness_.heard(kOther, at(4s));
  commands = plan(4100ms);
  ASSERT_EQ(commands.size(), 1u);
  EXPECT_EQ(commands[0].set_node_state().state(), static_cast<std::uint32_t>(NodeState::kUp));
}

TEST_F(PlannerTest, TellsTheClusterOfANodesTrouble) {
  liveness_.heard(kOther, at(1s), metadata::Degradation::kDiskFull);
  EXPECT_TRUE(plan(1s).empty()) << "older nodes do not know of trouble";
  raise_level();
  auto commands = plan(1s);
  ASSERT_EQ(commands.size(), 1u);
  apply(commands[0]);
  EXPECT_FALSE(state_.view()->find_node(kOther)->serves());
  EXPECT_TRUE(state_.view()->is_up(kOther));
  EXPECT_TRUE(plan(1s).empty());
  commands = plan(2100ms);
  ASSERT_EQ(commands.size(), 1u);
  apply(commands[0]);
  EXPECT_EQ(state_.view()->find_node(kOther)->degradation, metadata::Degradation::kNone)
      << "it is down, which is worse";
  liveness_.heard(kOther, at(3s));
  apply(plan(3s).at(0));
  EXPECT_TRUE(state_.view()->find_node(kOther)->serves());
}

TEST_F(PlannerTest, NeverMarksItselfDownAndBringsItselfBack) {
  liveness_.heard(kOther, at(10s));
  EXPECT_TRUE(plan(10s).empty());
  metadata::Command down;
  down.mutable_set_node_state()->set_node_id(kSelf.value());
  down.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(1, 1)));
  down.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(NodeState::kDown));
  apply(down);
  const auto commands = plan(10s);
  ASSERT_EQ(commands.size(), 1u);
  EXPECT_EQ(commands[0].set_node_state().node_id(), kSelf.value());
}

TEST_F(PlannerTest, ANewLeaderForgetsWhatItHeardLongAgo) {
  liveness_.heard(kOther, at(1s));
  liveness_.reset(at(60s));
  EXPECT_TRUE(plan(60500ms).empty());
  EXPECT_EQ(plan(61100ms).size(), 1u);
}

class PlanSeals : public testing::Test {
 protected:
  PlanSeals() {
    for (std::uint64_t node = 1; node <= 3; ++node) {
      metadata::Command command;
      auto& upsert = *command.mutable_upsert_node();
      upsert.set_node_id(node);
      upsert.set_disk_id(metadata::uuid_bytes(Uuid(node, node)));
      upsert.set_raft_id(node * 100);
      apply(command);
    }
  }
  void apply(const metadata::Command& command) { ASSERT_TRUE(state_.apply(++index_, command)); }
  void create(const char* name, std::uint32_t replicas) {
    metadata::Command command;
    command.mutable_create_topic()->set_name(name);
    command.mutable_create_topic()->set_replicas(replicas);
    apply(command);
  }
  void set_state(std::uint64_t node, NodeState state, metadata::Degradation degradation = {}) {
    metadata::Command command;
    command.mutable_set_node_state()->set_trouble(static_cast<std::uint32_t>(degradation));
    command.mutable_set_node_state()->set_node_id(node);
    command.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(node, node)));
    command.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(state));
    apply(command);
  }
  std::vector<metadata::Command> plan() { return plan_seals(*state_.view(), 100); }

  metadata::ClusterState state_;
  metadata::Version index_ = 0;
};

TEST_F(PlanSeals, LeavesHealthySegmentsAndLoneReplicasAlone) {
  create("replicated", 3);
  create("lone", 1);  // led by node 2
  EXPECT_TRUE(plan().empty());
  set_state(2, NodeState::kDown);
  EXPECT_TRUE(plan().empty());
}

TEST_F(PlanSeals, GivesALostLeadersSegmentToAReplicaThatIsUp) {
  create("logs", 3);
  set_state(1, NodeState::kDown);
  set_state(2, NodeState::kDown);
  const auto commands = plan();
  ASSERT_EQ(commands.size(), 1u);
  EXPECT_EQ(commands[0].begin_seal().recoverer(), 3u);
  apply(commands[0]);
  EXPECT_TRUE(plan().empty()) << "it is being worked on";
}

TEST_F(PlanSeals, ReplacesARecovererThatIsCutOffUnlessAllAre) {
  create("logs", 3);
  set_state(1, NodeState::kDown);
  for (const std::size_t replaced : {1, 1, 0}) {
    const auto commands = plan();
    ASSERT_EQ(commands.size(), replaced);
    if (commands.empty()) break;
    apply(commands[0]);
    set_state(commands[0].begin_seal().recoverer(), NodeState::kUp, metadata::Degradation::kCutOff);
  }
}

TEST_F(PlanSeals, ReplacesARecovererThatIsLost) {
  create("logs", 3);
  set_state(1, NodeState::kDown);
  apply(plan().at(0));
  set_state(2, NodeState::kDown);
  const auto commands = plan();
  ASSERT_EQ(commands.size(), 1u);
  EXPECT_EQ(commands[0].begin_seal().recoverer(), 3u);
  apply(commands[0]);
  EXPECT_EQ(state_.view()->find_partition("logs")->last().recoverer, NodeId(3));
}

TEST_F(PlanSeals, ANodeWithAFreshDiskNeitherLeadsNorRecoversWhatWasOpenBefore) {
  create("logs", 3);
  for (const std::uint64_t node : {1u, 2u}) {
    set_state(node, NodeState::kDown);
    metadata::Command wiped;
    auto& upsert = *wiped.mutable_upsert_node();
    upsert.set_node_id(node);
    upsert.set_disk_id(metadata::uuid_bytes(Uuid(99, node)));
    upsert.set_raft_id(9900 + node);
    apply(wiped);
  }
  const auto commands = plan();
  ASSERT_EQ(commands.size(), 1u) << "its leader is up, but knows nothing";
  EXPECT_EQ(commands[0].begin_seal().recoverer(), 3u);
}

TEST_F(PlanSeals, WaitsWhenNoReplicaIsUp) {
  create("logs", 2);
  set_state(1, NodeState::kDown);
  set_state(2, NodeState::kDown);
  EXPECT_TRUE(plan().empty());
}

TEST(OverdueHandovers, AreFailedOverIfTheOtherReplicasAreAQuorum) {
  for (const std::uint32_t replicas : {2, 3}) {
    testing_fakes::FakeMetadata cluster;
    for (const std::uint64_t node : {1, 2, 3}) cluster.add_node(NodeId(node));
    cluster.raise_level();
    metadata::Command command;
    command.mutable_create_topic()->set_name("logs");
    command.mutable_create_topic()->set_replicas(replicas);
    ASSERT_TRUE(cluster.apply(command).status);
    const std::uint64_t slow = cluster.view()->find_partition("logs")->last().leader.value();
    metadata::SetNodeState& change = *command.mutable_set_node_state();
    change.set_node_id(slow);
    change.set_disk_id(metadata::uuid_bytes(Uuid(slow, slow)));
    change.set_state(std::to_underlying(NodeState::kUp));
    change.set_trouble(std::to_underlying(metadata::Degradation::kDiskSlow));
    ASSERT_TRUE(cluster.apply(command).status);

    OverdueHandovers overdue;
    EXPECT_TRUE(overdue.plan(*cluster.view(), 10, io::TimePoint(0s)).empty());
    const auto seals = overdue.plan(*cluster.view(), 10, io::TimePoint(OverdueHandovers::kTimeout));
    ASSERT_EQ(seals.size(), replicas == 3 ? 1u : 0u);
    for (const metadata::Command& seal : seals) {
      EXPECT_NE(seal.begin_seal().recoverer(), slow);
      EXPECT_TRUE(cluster.apply(seal).status);
    }
    EXPECT_TRUE(overdue.plan(*cluster.view(), 10, io::TimePoint(1min)).empty());
  }
}

}  // namespace
}  // namespace walrus::controller
