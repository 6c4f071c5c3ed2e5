// Coordinators of several nodes with one cluster state: offsets, and what becomes of groups when nodes stop or crash.
#include "consumer_groups/coordinator.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <random>

#include "io/message.h"
#include "io/sim/sim_loop.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/fake_transport.h"
#include "tests/fakes/test_seed.h"

namespace walrus::consumer_groups {
namespace {

using metadata::Command;

constexpr const char* kGroup = "billing";

struct Node {
  Node(io::SimLoop& on, testing_fakes::FakeMetadata& state, testing_fakes::FakeNetwork& network, NodeId self)
      : id(self),
        loop(on),
        metadata(state, on),
        transport(network, self, on),
        coordinator(
            std::make_unique<Coordinator>(on, metadata, transport, self, [](std::string_view) { return true; })) {
    transport.set_handler([this](NodeId, const io::Message& message, io::Reply reply) {
      const auto handover = io::parse_header<peer::GroupHandover>(message, peer::GROUP_HANDOVER);
      coordinator->take_over(*handover, [reply = std::move(reply)](GroupError error) mutable {
        if (error != GroupError::kNone) return reply(fail(ErrorCode::kConflict));
        reply(io::Message{.type = peer::GROUP_HANDOVER_REPLY});
      });
    });
  }
  NodeId id;
  io::SimLoop& loop;
  testing_fakes::FakeMetadataClient metadata;
  testing_fakes::FakeTransport transport;
  std::unique_ptr<Coordinator> coordinator;
};

class CoordinatorTest : public testing::Test {
 protected:
  CoordinatorTest() {
    for (std::uint64_t id = 1; id <= 3; ++id) {
      Command upsert;
      upsert.mutable_upsert_node()->set_node_id(id);
      upsert.mutable_upsert_node()->set_disk_id(metadata::uuid_bytes(Uuid(id, id)));
      upsert.mutable_upsert_node()->set_raft_id(id);
      upsert.mutable_upsert_node()->set_level(metadata::kKnownLevel);
      apply(upsert);
    }
    Command raise;
    raise.mutable_raise_level()->set_level(metadata::kKnownLevel);
    apply(raise);
    for (std::uint64_t id = 1; id <= 3; ++id) {
      Command listener;
      listener.mutable_set_listener()->set_node_id(id);
      listener.mutable_set_listener()->set_disk_id(metadata::uuid_bytes(Uuid(id, id)));
      listener.mutable_set_listener()->set_kafka_address("127.0.0.1:9092");
      apply(listener);
      start(NodeId(id));
    }
    Command create;
    create.mutable_create_topic()->set_name("logs");
    apply(create);
    logs_ = state_.view()->find_partition("logs")->id;
  }

  void apply(const Command& command) { ASSERT_TRUE(state_.apply(command).status); }
  void start(NodeId id) {
    auto started = std::make_unique<Node>(world_.make_loop("node"), state_, network_, id);
    former_.push_back(std::exchange(nodes_[id], std::move(started)));
  }
  /// Ends the node's process, and lets the cluster find out.
  void crash(NodeId id) {
    nodes_.at(id)->loop.stop();
    network_.cut(id);
    set_state(id, metadata::NodeState::kDown);
  }
  void set_state(NodeId id, metadata::NodeState state) {
    Command command;
    command.mutable_set_node_state()->set_node_id(id.value());
    command.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(id.value(), id.value())));
    command.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(state));
    apply(command);
  }
  /// The coordinator that FindCoordinator would name.
  Coordinator& coordinator() { return *nodes_.at(metadata::coordinator_of(*state_.view(), kGroup))->coordinator; }
  NodeId where() { return metadata::coordinator_of(*state_.view(), kGroup); }

  template <class Answer>
  Answer await(const std::function<void(std::move_only_function<void(Answer)>)>& call) {
    auto answer = std::make_shared<std::optional<Answer>>();
    call([answer](Answer given) { *answer = std::move(given); });
    EXPECT_TRUE(world_.run_until([&] { return answer->has_value(); }, 30s));
    return answer->value_or(Answer{});
  }
  JoinResponse join(const std::string& member = "", const std::string& metadata = "logs") {
    return await<JoinResponse>([&](auto done) {
      coordinator().join(kGroup,
                         {.member = {.id = member},
                          .fresh_id = "m" + std::to_string(++ids_),
                          .session_timeout = 10s,
                          .rebalance_timeout = 10s,
                          .protocol_type = "consumer",
                          .protocols = {{.name = "range", .metadata = metadata}}},
                         std::move(done));
    });
  }
  /// A stable group of one member.
  JoinResponse join_and_sync(const std::string& metadata = "logs") {
    JoinResponse joined = join("", metadata);
    EXPECT_EQ(joined.error, GroupError::kNone);
    const SyncResponse synced = await<SyncResponse>([&](auto done) {
      coordinator().sync(kGroup,
                         {.member = {.id = joined.member},
                          .generation = joined.generation,
                          .assignments = {{.member = joined.member, .bytes = "all"}}},
                         std::move(done));
    });
    EXPECT_EQ(synced.assignment, "all");
    return joined;
  }
  GroupError commit(Coordinator& at, const std::string& member, std::int32_t generation, std::uint64_t offset) {
    ChangeWriter::Change change;
    change.add_positions()->set_log(logs_.value());
    change.mutable_positions(0)->set_offset(offset);
    return await<GroupError>(
        [&](auto done) { at.commit(kGroup, {.id = member}, generation, change, std::move(done)); });
  }
  GroupError heartbeat(const JoinResponse& member) {
    return await<GroupError>(
        [&](auto done) { coordinator().heartbeat(kGroup, {.id = member.member}, member.generation, std::move(done)); });
  }
  /// The committed offset, or -1 if there is none.
  std::int64_t committed() {
    const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*state_.view(), kGroup);
    const metadata::ConsumerPosition* position = group == nullptr ? nullptr : group->positions.find(logs_);
    return position == nullptr ? -1 : static_cast<std::int64_t>(position->offset.value());
  }

  const std::uint64_t seed_ = test_seed();
  io::SimWorld world_{seed_};
  testing_fakes::FakeMetadata state_;
  testing_fakes::FakeNetwork network_;
  std::map<NodeId, std::unique_ptr<Node>> nodes_;
  std::vector<std::unique_ptr<Node>> former_;  // crashed nodes, to which the cluster state still refers
  PartitionId logs_;
  int ids_ = 0;
};

TEST_F(CoordinatorTest, AMemberCommitsAndOthersDoNot) {
  const JoinResponse member = join_and_sync();
  EXPECT_EQ(commit(coordinator(), member.member, member.generation, 10), GroupError::kNone);
  EXPECT_EQ(committed(), 10);
  EXPECT_EQ(commit(coordinator(), member.member, member.generation - 1, 20), GroupError::kIllegalGeneration);
  EXPECT_EQ(commit(coordinator(), "", -1, 20), GroupError::kUnknownMemberId);
  EXPECT_EQ(committed(), 10);
}

TEST_F(CoordinatorTest, AClientOutsideOfTheGroupCommitsWhileThereAreNoMembers) {
  EXPECT_EQ(commit(coordinator(), "", -1, 7), GroupError::kNone);
  EXPECT_EQ(committed(), 7);
}

TEST_F(CoordinatorTest, ANodeThatIsNotTheCoordinatorSaysSo) {
  for (const auto& [id, node] : nodes_) {
    if (id == where()) continue;
    EXPECT_EQ(commit(*node->coordinator, "", -1, 7), GroupError::kNotCoordinator);
  }
  EXPECT_EQ(metadata::find_consumer_group(*state_.view(), kGroup), nullptr);
}

TEST_F(CoordinatorTest, MembersAndTheirAssignmentsOutliveACrash) {
  const std::string metadata(300'000, 's');  // several pieces
  const JoinResponse member = join_and_sync(metadata);
  const NodeId crashed = where();
  crash(crashed);
  ASSERT_NE(where(), crashed);
  EXPECT_EQ(heartbeat(member), GroupError::kNone);
  EXPECT_EQ(commit(coordinator(), member.member, member.generation, 5), GroupError::kNone);
  const auto group = await<GroupDescription>([&](auto done) {
    coordinator().describe(kGroup, [done = std::move(done)](GroupError, auto told) mutable { done(std::move(told)); });
  });
  EXPECT_EQ(group.state, "Stable");
  EXPECT_EQ(group.members.at(0).assignment, "all");
  EXPECT_EQ(group.members.at(0).metadata, metadata);
}

TEST_F(CoordinatorTest, AfterACrashANewMemberWaitsForThoseThatMayStillWork) {
  const JoinResponse member = join_and_sync();
  crash(where());
  const io::TimePoint crashed_at = nodes_.at(where())->loop.now();
  const JoinResponse other = join();
  EXPECT_GE(nodes_.at(where())->loop.now() - crashed_at, 10s) << "the session of the first one";
  EXPECT_GT(other.generation, member.generation);
  EXPECT_EQ(heartbeat(member), GroupError::kUnknownMemberId);
}

TEST_F(CoordinatorTest, ACrashDuringARebalanceBeginsItAgainWithTheSameMembers) {
  const JoinResponse member = join();
  crash(where());
  EXPECT_EQ(heartbeat(member), GroupError::kRebalanceInProgress);
  EXPECT_EQ(join(member.member).generation, member.generation + 1);
}

TEST_F(CoordinatorTest, MembersThatAreTooLargeToBeStoredJoinAgainAfterACrash) {
  const JoinResponse member = join_and_sync(std::string(metadata::kMaxStoredGroupBytes, 's'));
  ASSERT_EQ(commit(coordinator(), member.member, member.generation, 10), GroupError::kNone);
  crash(where());
  EXPECT_EQ(heartbeat(member), GroupError::kUnknownMemberId);
  EXPECT_EQ(commit(coordinator(), member.member, member.generation, 5), GroupError::kUnknownMemberId);
  EXPECT_GT(join_and_sync().generation, member.generation);
  EXPECT_EQ(committed(), 10);
}

TEST_F(CoordinatorTest, LargeGroupsDoNotKeepTheMembersOfASmallOneFromBeingStored) {
  for (std::size_t i = 0; i < metadata::kMaxStoredMembersBytes / metadata::kMaxStoredGroupBytes; ++i) {
    const std::string name = "large" + std::to_string(i);
    Command open;
    open.mutable_open_consumer_group()->set_group(name);
    open.mutable_open_consumer_group()->set_node_id(1);
    apply(open);
    Command store;
    ChangeWriter::Change& change = *store.mutable_commit_offsets()->add_changes();
    change.set_group(name);
    change.set_epoch(metadata::find_consumer_group(*state_.view(), name)->epoch.value());
    change.mutable_members_piece()->set_total_bytes(metadata::kMaxStoredGroupBytes);
    change.mutable_members_piece()->set_bytes("the first piece");
    apply(store);
    ASSERT_EQ(metadata::find_consumer_group(*state_.view(), name)->stored_bytes(), metadata::kMaxStoredGroupBytes);
  }
  const JoinResponse member = join_and_sync();
  crash(where());
  EXPECT_EQ(heartbeat(member), GroupError::kNone);
}

TEST_F(CoordinatorTest, LargeChangesLeaveSpaceInTheQueueForASmallOne) {
  Node& node = *nodes_.at(where());
  ChangeWriter writer(node.loop, node.metadata);
  const auto refused = std::make_shared<int>(0);
  const auto count = [refused](GroupError error) { *refused += error == GroupError::kCoordinatorNotAvailable ? 1 : 0; };
  for (const std::size_t size : {std::size_t{60'000}, std::size_t{20'000}}) {
    for (*refused = 0; *refused == 0;) writer.write_with_members({}, std::string(size, 's'), count);
  }
  *refused = 0;
  for (int i = 0; i < 1'000; ++i) writer.write_with_members({}, std::string(1'000, 's'), count);
  world_.run_for(1ms);
  EXPECT_EQ(*refused, 0);
}

TEST_F(CoordinatorTest, ACoordinatorThatWasReplacedCannotCommit) {
  const JoinResponse member = join_and_sync();
  const NodeId old = where();
  Coordinator& isolated = *nodes_.at(old)->coordinator;
  nodes_.at(old)->metadata.hold_back(true);  // the node does not learn that the cluster considers it down
  set_state(old, metadata::NodeState::kDown);
  const JoinResponse again = join_and_sync();
  ASSERT_EQ(commit(coordinator(), again.member, again.generation, 30), GroupError::kNone);
  EXPECT_NE(commit(isolated, member.member, member.generation, 10), GroupError::kNone);
  EXPECT_EQ(committed(), 30);
}

TEST_F(CoordinatorTest, ANodeThatRestartsWithAnOldViewAcknowledgesOnlyWhatIsStored) {
  Node restarted(world_.make_loop("node"), state_, network_, where());
  restarted.metadata.hold_back(true);
  ASSERT_EQ(commit(coordinator(), "", -1, 10), GroupError::kNone);  // by the node's previous process
  restarted.metadata.overtake_next([&] { restarted.metadata.hold_back(false); });
  EXPECT_EQ(commit(*restarted.coordinator, "", -1, 20), GroupError::kNotCoordinator);
  EXPECT_EQ(committed(), 10);
  EXPECT_EQ(commit(*restarted.coordinator, "", -1, 20), GroupError::kNone);
  EXPECT_EQ(committed(), 20);
}

TEST_F(CoordinatorTest, AGroupIsOpenedAgainAfterAnUnknownOutcome) {
  nodes_.at(where())->metadata.lose_next_answer({ErrorCode::kOutcomeUnknown, {}});
  EXPECT_EQ(commit(coordinator(), "", -1, 10), GroupError::kCoordinatorNotAvailable);
  EXPECT_EQ(commit(coordinator(), "", -1, 10), GroupError::kNone);
  EXPECT_EQ(committed(), 10);
}

TEST_F(CoordinatorTest, ACleanStopCostsNoRebalance) {
  const JoinResponse member = join_and_sync();
  const NodeId old = where();
  bool stopped = false;
  nodes_.at(old)->coordinator->stop([&] { stopped = true; });
  ASSERT_TRUE(world_.run_until([&] { return stopped; }, 5s));
  ASSERT_NE(where(), old);
  EXPECT_EQ(heartbeat(member), GroupError::kNone);
  EXPECT_EQ(commit(coordinator(), member.member, member.generation, 10), GroupError::kNone);
  EXPECT_EQ(metadata::find_consumer_group(*state_.view(), kGroup)->members, 1U);
}

TEST_F(CoordinatorTest, AReplacedCoordinatorExpelsNoMemberOfItsSuccessor) {
  const auto beat = [&](Coordinator& at, const std::string& id, std::int32_t epoch) {
    return await<HeartbeatResult>([&](auto done) {
      at.assigned_heartbeat(kGroup,
                            {.member = {id}, .epoch = epoch, .session_timeout = 1h, .topics = TopicNames{"logs"}},
                            std::move(done));
    });
  };
  ASSERT_EQ(beat(coordinator(), "first", kJoinEpoch).error, GroupError::kNone);
  Node& replaced = *nodes_.at(where());
  replaced.metadata.hold_back(true);
  set_state(replaced.id, metadata::NodeState::kDown);
  const HeartbeatResult joined = beat(coordinator(), "second", kJoinEpoch);
  ASSERT_EQ(joined.error, GroupError::kNone);
  EXPECT_EQ(beat(*replaced.coordinator, "second", joined.epoch).error, GroupError::kNotCoordinator);
  EXPECT_EQ(beat(coordinator(), "stranger", joined.epoch).error, GroupError::kUnknownMemberId);
}

TEST_F(CoordinatorTest, AWriteThatEndsWithItsWriterIsNotCalledDone) {
  Node& node = *nodes_.at(where());
  bool written = false;
  ChangeWriter(node.loop, node.metadata).write_with_members({}, "members", [&](GroupError) { written = true; });
  EXPECT_FALSE(written);
}

TEST_F(CoordinatorTest, AGroupIsDeletedWhenItIsEmpty) {
  const auto remove = [&] {
    const auto forget = [](const Membership&, ChangeWriter::Change& change) {
      change.set_forget(true);
      change.set_if_empty(true);
      return GroupError::kNone;
    };
    return await<GroupError>([&](auto done) { coordinator().change(kGroup, forget, std::move(done)); });
  };
  EXPECT_EQ(remove(), GroupError::kGroupIdNotFound);
  const JoinResponse member = join_and_sync();
  EXPECT_EQ(remove(), GroupError::kNonEmptyGroup);
  (void)await<GroupError>([&](auto done) {
    coordinator().leave(kGroup, {{.id = member.member}},
                        [done = std::move(done)](GroupError error, auto) mutable { done(error); });
  });
  EXPECT_EQ(remove(), GroupError::kNone);
  EXPECT_EQ(metadata::find_consumer_group(*state_.view(), kGroup), nullptr);
}

/// Members commit ever higher offsets while nodes crash, stop, and come back.
TEST_F(CoordinatorTest, CommittedOffsetsNeverGoBack) {
  std::mt19937_64 random(seed_);
  std::optional<JoinResponse> member;
  std::uint64_t next = 0;
  std::int64_t acknowledged = -1;
  std::int32_t generation = 0;
  int commits = 0;
  for (int step = 0; step < 300; ++step) {
    const NodeId at = where();
    if (random() % 12 == 0) {
      crash(at);
      start(at);
      network_.heal(at);
      set_state(at, metadata::NodeState::kUp);
    }
    if (!member) {
      member = join();
      if (member->error != GroupError::kNone) {
        member.reset();
        continue;
      }
      EXPECT_GT(member->generation, generation) << "seed " << seed_;
      generation = member->generation;
      (void)await<SyncResponse>([&](auto done) {
        coordinator().sync(kGroup, {.member = {.id = member->member}, .generation = member->generation},
                           std::move(done));
      });
    }
    const GroupError error = commit(coordinator(), member->member, member->generation, ++next);
    if (error == GroupError::kNone) {
      acknowledged = static_cast<std::int64_t>(next);
      ++commits;
    } else {
      member.reset();
    }
    ASSERT_GE(committed(), acknowledged) << "seed " << seed_;
  }
  EXPECT_GT(commits, 50);
}

}  // namespace
}  // namespace walrus::consumer_groups
