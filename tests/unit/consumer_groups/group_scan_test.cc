// When the sessions of a group's members begin at its next coordinator, for each type of group.
#include "consumer_groups/group_scan.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "consumer_groups/coordinator.h"
#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/fake_transport.h"
#include "tests/fakes/test_seed.h"

namespace walrus::consumer_groups {
namespace {

struct IsolableMetadata : testing_fakes::FakeMetadataClient {
  using FakeMetadataClient::FakeMetadataClient;
  const metadata::Contact& contact() const override { return isolated ? waiting : attached; }
  bool isolated = false;
  metadata::Contact attached;
  metadata::Contact waiting{.state = metadata::Contact::State::kWaiting};
};

struct ScanningNode {
  ScanningNode(io::SimLoop& on, testing_fakes::FakeMetadata& state, testing_fakes::FakeNetwork& network, NodeId self)
      : loop(on),
        metadata(state, on),
        transport(network, self, on),
        coordinator(on, metadata, transport, self, [](std::string_view) { return true; }) {}
  io::SimLoop& loop;
  IsolableMetadata metadata;
  testing_fakes::FakeTransport transport;
  Coordinator coordinator;
};

/// Node 1 coordinates all groups, each with one member. Node 2 is idle.
class GroupScanTest : public testing::TestWithParam<GroupType> {
 protected:
  static constexpr std::size_t kGroups = 300;
  static constexpr auto kSessionTimeout = 20s;

  GroupScanTest() {
    state_.add_node(NodeId(1));
    state_.add_node(NodeId(2));
    state_.raise_level();
    start(1);
    for (std::size_t i = 0; i < kGroups; ++i) join(std::to_string(i));
    start(2);
    world_.run_for(10s);
    EXPECT_EQ(members(), kGroups);
  }

  void start(std::uint64_t id) {
    metadata::Command command;
    command.mutable_set_listener()->set_node_id(id);
    command.mutable_set_listener()->set_disk_id(metadata::uuid_bytes(Uuid(id, id)));
    command.mutable_set_listener()->set_kafka_address("127.0.0.1:9092");
    EXPECT_TRUE(state_.apply(command).status);
    world_.run_for(1ms);
    nodes_.push_back(std::make_unique<ScanningNode>(world_.make_loop("node"), state_, network_, NodeId(id)));
  }
  ScanningNode& newest() { return *nodes_.back(); }
  void fail_over() {
    nodes_.front()->loop.stop();
    metadata::Command command;
    command.mutable_set_node_state()->set_node_id(1);
    command.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(1, 1)));
    command.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(metadata::NodeState::kDown));
    EXPECT_TRUE(state_.apply(command).status);
  }

  void end_outage(io::Duration length) {
    newest().metadata.isolated = false;
    newest().metadata.attached.last_outage = {world_.now() - length, world_.now(), state_.view()->version()};
  }

  MemberHeartbeat beat(std::int32_t epoch, const std::string& member = "m") const {
    return {.type = GetParam(),
            .member = {member},
            .epoch = epoch,
            .session_timeout = kSessionTimeout,
            .topics = TopicNames{"logs"}};
  }
  void join(const std::string& group, const std::string& member = "m") {
    Coordinator& at = newest().coordinator;
    if (GetParam() != GroupType::kClassic) {
      return at.assigned_heartbeat(group, beat(kJoinEpoch, member),
                                   [this](const auto& result) { epoch_ = result.epoch; });
    }
    at.join(group,
            {.member = {},
             .fresh_id = member,
             .session_timeout = kSessionTimeout,
             .rebalance_timeout = 5min,
             .protocol_type = "consumer",
             .protocols = {{.name = "range", .metadata = "logs"}}},
            [this, &at, group, member](const JoinResponse& joined) {
              epoch_ = joined.generation;
              at.sync(group, {.member = {member}, .generation = epoch_}, [](const SyncResponse&) {});
            });
  }
  std::optional<GroupError> heartbeat() {
    std::optional<GroupError> error;
    if (GetParam() == GroupType::kClassic) {
      newest().coordinator.heartbeat("0", {"m"}, epoch_, [&](GroupError result) { error = result; });
    } else {
      newest().coordinator.assigned_heartbeat("0", beat(epoch_), [&](const auto& result) { error = result.error; });
    }
    EXPECT_TRUE(world_.run_until([&] { return error.has_value(); }, 5s));
    return error;
  }
  std::size_t members() {
    std::size_t sum = 0;
    for (std::size_t i = 0; i < kGroups; ++i)
      sum += metadata::find_consumer_group(*state_.view(), std::to_string(i))->members;
    return sum;
  }
  /// One member finds the coordinator at the last moment, and the others never do.
  void expect_sessions_to_begin_now() {
    world_.run_for(kSessionTimeout - 100ms);
    EXPECT_EQ(members(), kGroups);
    EXPECT_EQ(heartbeat(), GroupError::kNone);
    world_.run_for(2s);
    EXPECT_EQ(members(), 1U);
  }

  io::SimWorld world_{test_seed()};
  testing_fakes::FakeMetadata state_;
  testing_fakes::FakeNetwork network_;
  std::vector<std::unique_ptr<ScanningNode>> nodes_;
  std::int32_t epoch_ = 0;
};

TEST_P(GroupScanTest, SessionsBeginAtAFailover) {
  fail_over();
  expect_sessions_to_begin_now();
}

TEST_P(GroupScanTest, SessionsBeginAtARestart) {
  nodes_.front()->loop.stop();
  world_.run_for(2min);
  start(1);
  expect_sessions_to_begin_now();
}

TEST_P(GroupScanTest, TimeWithoutARaftLeaderDoesNotCount) {
  fail_over();
  world_.run_for(10s);
  newest().metadata.isolated = true;
  world_.run_for(2min);
  end_outage(2min);
  expect_sessions_to_begin_now();
}

TEST_P(GroupScanTest, ARebalanceDoesNotWaitForMembersWhoseSessionsEndedInAnOutage) {
  newest().metadata.isolated = nodes_.front()->metadata.isolated = true;
  fail_over();
  world_.run_for(1min);
  end_outage(1min);
  const std::int32_t before = std::exchange(epoch_, 0);
  join("0", "the same client");
  world_.run_for(SilentMembers::kTimeToReturn + 100ms);
  EXPECT_GT(epoch_, before);
}

TEST_P(GroupScanTest, AnOutageThatIsShorterThanASessionDoesNotCountEither) {
  fail_over();
  world_.run_for(2s);
  newest().metadata.isolated = true;
  world_.run_for(15s);
  end_outage(15s);
  expect_sessions_to_begin_now();
}

TEST_P(GroupScanTest, AnElectionLeavesTheGroupsOpen) {
  IsolableMetadata& client = nodes_.front()->metadata;
  const std::size_t before = client.proposals();
  client.isolated = true;
  world_.run_for(1500ms);
  client.isolated = false;
  world_.run_for(3s);
  EXPECT_EQ(client.proposals(), before);
}

TEST_P(GroupScanTest, AGroupThatFailsToOpenIsTriedAgain) {
  newest().metadata.fail_proposals(Error{ErrorCode::kUnavailable, {}});
  fail_over();
  world_.run_for(2500ms);
  newest().metadata.fail_proposals({});
  expect_sessions_to_begin_now();
}

TEST_P(GroupScanTest, TheScanWaitsWhileManyGroupsAreOpening) {
  std::set<std::string> visited;
  std::vector<std::shared_ptr<void>> opening;
  GroupScan scan(newest().loop, newest().metadata, [&](const std::string& group, const auto& until_open) {
    visited.insert(group);
    opening.push_back(until_open);
  });
  scan.tick();
  for (int round = 0; round < 10; ++round) {
    world_.run_for(100ms);
    EXPECT_LT(opening.size(), 100U);
    opening.clear();
  }
  EXPECT_EQ(visited.size(), kGroups);
}

INSTANTIATE_TEST_SUITE_P(AllTypes, GroupScanTest,
                         testing::Values(GroupType::kClassic, GroupType::kConsumer, GroupType::kShare));

}  // namespace
}  // namespace walrus::consumer_groups
