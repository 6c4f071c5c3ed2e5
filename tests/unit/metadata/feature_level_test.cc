// A cluster of nodes whose programs know different levels of the metadata (metadata/state/feature_level.h).
#include "metadata/state/feature_level.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/limits.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"
#include "tests/fakes/test_seed.h"
#include "tests/unit/metadata/service_cluster.h"

namespace walrus::metadata::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

Command node_that_knows(std::uint64_t node, std::uint32_t level) {
  Command command;
  command.mutable_upsert_node()->set_node_id(node);
  command.mutable_upsert_node()->set_disk_id(uuid_bytes(Uuid(node, node)));
  command.mutable_upsert_node()->set_raft_id(node);
  command.mutable_upsert_node()->set_level(level);
  return command;
}

Command raise_to(std::uint32_t level) {
  Command command;
  command.mutable_raise_level()->set_level(level);
  return command;
}

class ClusterLevel : public testing::Test {
 protected:
  ErrorCode refused(const Command& command) {
    const Status status = state_.apply(++index_, command);
    EXPECT_FALSE(status) << command.ShortDebugString();
    return status ? ErrorCode::kIo : status.error().code;
  }
  ClusterState state_{2};
  Version index_ = 0;
};

TEST_F(ClusterLevel, RisesOnceEveryNodeKnowsItAndNeverFalls) {
  ASSERT_TRUE(state_.apply(++index_, node_that_knows(1, 2)));
  ASSERT_TRUE(state_.apply(++index_, node_that_knows(2, 0)));  // 0: the field is absent
  EXPECT_EQ(state_.view()->find_node(NodeId(2))->level, 1u);
  EXPECT_EQ(refused(raise_to(2)), ErrorCode::kRefused);
  EXPECT_EQ(state_.view()->level(), 1u);
  ASSERT_TRUE(state_.apply(++index_, node_that_knows(2, 2)));
  ASSERT_TRUE(state_.apply(++index_, raise_to(2)));
  EXPECT_EQ(state_.view()->level(), 2u);
  ASSERT_TRUE(state_.apply(++index_, raise_to(1)));
  EXPECT_EQ(state_.view()->level(), 2u);
  EXPECT_EQ(refused(node_that_knows(2, 1)), ErrorCode::kIdentityRefused);
  EXPECT_EQ(refused(node_that_knows(3, 1)), ErrorCode::kIdentityRefused);
  EXPECT_EQ(state_.view()->nodes().size(), 2u);
}

TEST_F(ClusterLevel, WaitsForARemovedNodeAsLongAsItIsAMember) {
  ASSERT_TRUE(state_.apply(++index_, node_that_knows(1, 2)));
  ASSERT_TRUE(state_.apply(++index_, node_that_knows(2, 1)));
  Command removal;
  removal.mutable_set_node_state()->set_node_id(2);
  removal.mutable_set_node_state()->set_disk_id(uuid_bytes(Uuid(2, 2)));
  removal.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(NodeState::kRemoved));
  ASSERT_TRUE(state_.apply(++index_, removal));
  state_.set_members(
      {{RaftId(1), NodeId(1), "", raft::MemberRole::kVoter}, {RaftId(2), NodeId(2), "", raft::MemberRole::kVoter}});
  EXPECT_EQ(refused(raise_to(2)), ErrorCode::kRefused);
  state_.set_members({{RaftId(1), NodeId(1), "", raft::MemberRole::kVoter}});
  EXPECT_TRUE(state_.apply(++index_, raise_to(2)));
}

TEST_F(ClusterLevel, IsInTheSnapshotWhichAnOlderProgramDoesNotTake) {
  ClusterState older(1);
  for (const Command& command : {node_that_knows(1, 2), raise_to(2)}) {
    ASSERT_TRUE(state_.apply(++index_, command));
    const Status status = older.apply(index_, command);
    EXPECT_EQ(status.has_value(), index_ == 1);
    if (!status) EXPECT_EQ(status.error().code, ErrorCode::kUnsupported);
  }
  EXPECT_EQ(older.view()->level(), 1u);

  ClusterState restored(2);
  ASSERT_TRUE(restored.restore(state_.snapshot()));
  EXPECT_EQ(restored.view()->level(), 2u);
  EXPECT_EQ(restored.view()->find_node(NodeId(1))->level, 2u);
  EXPECT_EQ(restored.snapshot(), state_.snapshot());

  const std::string before = older.snapshot();
  const Status status = older.restore(state_.snapshot());
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, ErrorCode::kUnsupported);
  EXPECT_THAT(status.error().detail, HasSubstr("metadata level 2"));
  EXPECT_THAT(status.error().detail, HasSubstr("knows level 1"));
  EXPECT_THAT(status.error().detail, HasSubstr("install a newer walrusd"));
  EXPECT_EQ(older.snapshot(), before);
}

TEST_F(ClusterLevel, OfASnapshotWithoutOneIsTheFirst) {
  ASSERT_TRUE(state_.apply(++index_, node_that_knows(1, 1)));
  Snapshot bytes;
  ASSERT_TRUE(bytes.ParseFromString(state_.snapshot()));
  bytes.clear_level();
  bytes.mutable_nodes(0)->clear_level();
  ASSERT_TRUE(state_.restore(bytes.SerializeAsString()));
  EXPECT_EQ(state_.view()->level(), 1u);
  EXPECT_EQ(state_.view()->find_node(NodeId(1))->level, 1u);
}

TEST(NewCluster, HasItsLevelInItsFirstView) {
  ServiceCluster cluster(test_seed());
  ASSERT_TRUE(cluster.start(1));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).view()->version() > 0; }));
  EXPECT_EQ(cluster.node(1).view()->level(), kKnownLevel);
  EXPECT_NE(cluster.node(1).view()->find_node(NodeId(1)), nullptr);
}

TEST(RollingUpgrade, TheLevelRisesWithTheLastNodeAndOlderProgramsAreRefusedFromThenOn) {
  ServiceCluster cluster(test_seed());
  cluster.known_level = 1;
  cluster.form(3);
  cluster.known_level = 2;
  for (const std::uint64_t id : {1, 2, 3}) {
    cluster.stop(id);
    ASSERT_TRUE(cluster.start(id));
    ASSERT_TRUE(cluster.run_until([&] {
      const NodeInfo* self = cluster.node(id).view()->find_node(NodeId(id));
      return self != nullptr && self->level == 2;
    }));
    cluster.world.run_for(1s);
    for (const std::uint64_t at : {1, 2, 3}) EXPECT_EQ(cluster.node(at).view()->level(), id == 3 ? 2u : 1u) << id;
  }

  cluster.known_level = 1;
  ASSERT_TRUE(cluster.start(4, {cluster.address_of(1)}));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(4).refusal.has_value(); }));
  EXPECT_THAT(cluster.node(4).refusal->detail, HasSubstr("metadata level 2"));
  EXPECT_EQ(cluster.node(1).view()->find_node(NodeId(4)), nullptr);

  cluster.stop(3);
  ASSERT_FALSE(cluster.start(3));
  EXPECT_EQ(cluster.node(3).open_error->code, ErrorCode::kUnsupported);
  EXPECT_THAT(cluster.node(3).open_error->detail, HasSubstr("install a newer walrusd"));
}

TEST(RollingUpgrade, AnOlderProgramStopsWhenTheClusterHasGoneOnWithoutIt) {
  ServiceCluster cluster(test_seed());
  cluster.known_level = 1;
  cluster.form(3);
  cluster.known_level = 2;
  for (const std::uint64_t id : {1, 2, 3}) {
    cluster.stop(id);
    ASSERT_NE(cluster.await_leader(), nullptr);  // another node leads
    ASSERT_TRUE(cluster.start(id));
    ASSERT_TRUE(cluster.run_until([&] {
      const ServiceNode* leader = cluster.leader();
      return leader != nullptr && leader->view()->find_node(NodeId(id))->level == 2;
    }));
  }
  cluster.crash(3);  // before node 3 learns that the level was raised
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).view()->level() == 2; }));
  ASSERT_TRUE(cluster.create_topic(1, "logs"));

  cluster.known_level = 1;
  ASSERT_TRUE(cluster.start(3));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(3).failure.has_value(); }));
  EXPECT_EQ(cluster.node(3).failure->code, ErrorCode::kUnsupported);
  EXPECT_THAT(cluster.node(3).failure->detail, HasSubstr("install a newer walrusd"));
  EXPECT_EQ(cluster.node(3).view()->level(), 1u);
  EXPECT_EQ(cluster.node(3).view()->find_partition("logs"), nullptr) << "created after the raise";

  cluster.known_level = 2;
  cluster.crash(3);
  ASSERT_TRUE(cluster.start(3));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(3).view()->find_partition("logs") != nullptr; }));
}

TEST(RollingUpgrade, AnOlderProgramDoesNotOpenADirectoryWithASnapshotOfAHigherLevel) {
  ServiceCluster cluster(test_seed());
  cluster.known_level = 2;
  cluster.form(1);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).view()->level() == 2; }));
  std::uint64_t answered = 0;
  for (std::uint64_t i = 0; i < 2 * limits::kSnapshotThresholdEntries; ++i) {
    cluster.node(1).service->client().propose(create_topic_command("logs"),
                                              [&](const Result<Applied>&) { ++answered; });
    if (i % 256 == 255) ASSERT_TRUE(cluster.run_until([&] { return answered == i + 1; }));
  }
  cluster.crash(1);
  cluster.known_level = 1;
  ASSERT_FALSE(cluster.start(1));
  EXPECT_EQ(cluster.node(1).open_error->code, ErrorCode::kUnsupported);
  EXPECT_THAT(cluster.node(1).open_error->detail, HasSubstr("install a newer walrusd"));
}

Command listener_of(const ServiceNode& node, const std::string& address) {
  Command command;
  command.mutable_set_listener()->set_node_id(node.id.value());
  command.mutable_set_listener()->set_disk_id(uuid_bytes(node.disk_id));
  command.mutable_set_listener()->set_kafka_address(address);
  return command;
}

TEST(AllowedAt, IsDecidedByTheHighestLevelOfAllFieldsThatAreSet) {
  Command command;
  command.mutable_create_topic()->mutable_settings()->set_retention_ms(1);
  EXPECT_TRUE(allowed_at(1, command));
  command.mutable_set_listener();
  EXPECT_FALSE(allowed_at(1, command));
  EXPECT_TRUE(allowed_at(2, command));
}

TEST(AllowedAt, RefusesAFieldThatThisProgramDoesNotKnowWhereverItStands) {
  Command command;
  ASSERT_TRUE(
      command.ParseFromString(std::string("\x2a\x05\x0a\x03\xf8\x7f\x01", 7)));  // in a position of CommitCursors
  ASSERT_EQ(command.commit_cursors().positions_size(), 1);
  const Status status = allowed_at(kKnownLevel, command);
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, ErrorCode::kUnsupported);
}

TEST(RollingUpgrade, ACommandOfAHigherLevelIsRefusedAtOnceUntilTheClusterHasThatLevel) {
  ServiceCluster cluster(test_seed());
  cluster.known_level = 1;
  cluster.form(2);
  for (const std::uint64_t id : {1, 2}) {
    const auto before = cluster.world.now();
    const auto refused = cluster.propose(id, listener_of(cluster.node(id), "kafka:9092"));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::kUnsupported) << refused.error().message();
    EXPECT_THAT(refused.error().detail, HasSubstr("set_listener needs metadata level 2"));
    EXPECT_LT(cluster.world.now() - before, 1s);
  }
  cluster.known_level = 2;
  for (const std::uint64_t id : {1, 2}) {
    cluster.stop(id);
    ASSERT_TRUE(cluster.start(id));
  }
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).view()->level() == 2; }));
  ASSERT_TRUE(cluster.propose(1, listener_of(cluster.node(1), "kafka:9092")));
}

TEST(Listener, IsToldWhenANodeServesKafkaAndWhenThatMoves) {
  ServiceCluster cluster(test_seed());
  cluster.kafka_port = 9092;
  cluster.form(2);
  const auto shown = [&](std::uint64_t id) { return cluster.node(1).view()->find_node(NodeId(id))->kafka_address; };
  ASSERT_TRUE(cluster.run_until([&] { return shown(1) == "node1:9092" && shown(2) == "node2:9092"; }));
  for (const int port : {9093, 0}) {
    cluster.stop(2);
    cluster.kafka_port = port;
    ASSERT_TRUE(cluster.start(2));
    ASSERT_TRUE(cluster.run_until([&] { return shown(2) == (port == 0 ? "" : "node2:9093"); })) << shown(2);
  }
  EXPECT_EQ(shown(1), "node1:9092");
}

/// In the log, such a command would stop every node, and do so again at each start.
TEST(RollingUpgrade, ACommandThatTheLeaderDoesNotKnowDoesNotGetIntoTheLog) {
  ServiceCluster cluster(test_seed());
  cluster.form(2);
  for (const std::uint64_t id : {1, 2}) EXPECT_FALSE(cluster.propose(id, Command()));
  for (const std::uint64_t id : {1, 2}) EXPECT_TRUE(cluster.create_topic(id, "logs"));
}

}  // namespace
}  // namespace walrus::metadata::test
