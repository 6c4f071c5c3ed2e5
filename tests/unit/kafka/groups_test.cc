// The requests about groups that a consumer and an operator send, one after the other.
#include <gtest/gtest.h>

#include "tests/unit/kafka/kafka_fixture.h"

namespace walrus::kafka {
namespace {

class KafkaGroups : public KafkaTest {
 protected:
  KafkaGroups() {
    metadata::Command upsert;
    upsert.mutable_upsert_node()->set_node_id(1);
    upsert.mutable_upsert_node()->set_disk_id(metadata::uuid_bytes(Uuid(1, 1)));
    upsert.mutable_upsert_node()->set_raft_id(1001);
    upsert.mutable_upsert_node()->set_level(2);
    apply(upsert);
    metadata::Command raise;
    raise.mutable_raise_level()->set_level(2);
    apply(raise);
    metadata::Command listener;
    listener.mutable_set_listener()->set_node_id(1);
    listener.mutable_set_listener()->set_disk_id(metadata::uuid_bytes(Uuid(1, 1)));
    listener.mutable_set_listener()->set_kafka_address("host1:9092");
    apply(listener);
    create("logs");
  }
  void apply(const metadata::Command& command) {
    ASSERT_TRUE(cluster_.apply(command).status);
    run();
  }

  /// Makes a stable group of one member, and returns the member's id.
  std::string join() {
    (void)send(11, 5, write_message(join_request(""), 5, false));
    const auto invited = read<JoinGroupResponse>(outcome_, 5);
    EXPECT_EQ(invited.error, KafkaError::kMemberIdRequired);
    std::string member(invited.member);
    (void)send(11, 5, write_message(join_request(member), 5, false));
    EXPECT_EQ(outcome_, "nothing") << "it waits for more members";
    EXPECT_TRUE(world_.run_until([this] { return outcome_ != "nothing"; }, std::chrono::seconds(5)));
    const auto joined = read<JoinGroupResponse>(outcome_, 5);
    EXPECT_EQ(joined.leader, member);
    EXPECT_EQ(joined.members.size(), 1U);
    const SyncGroupRequest sync{.group = "billing",
                                .generation = joined.generation,
                                .member = member,
                                .assignments = {{.member = member, .bytes = {"all"}}}};
    const auto synced = ask<SyncGroupResponse>(14, 3, sync);
    EXPECT_EQ(synced.assignment.view, "all");
    return member;
  }
  static JoinGroupRequest join_request(std::string_view member) {
    return {.group = "billing",
            .session_timeout_ms = 10'000,
            .rebalance_timeout_ms = 10'000,
            .member = member,
            .protocol_type = "consumer",
            .protocols = {{.name = "range", .metadata = {"logs"}}}};
  }
  KafkaError commit(std::string_view member, std::int32_t generation, std::int64_t offset) {
    const OffsetCommitRequest request{
        .group = "billing",
        .generation = generation,
        .member = member,
        .topics = {{.name = "logs", .partitions = {{.offset = offset, .leader_epoch = 0, .metadata = "here"}}}}};
    return ask<OffsetCommitResponse>(8, 7, request).topics.at(0).partitions.at(0).error;
  }
  OffsetFetchResponse::Partition committed(std::int16_t version = 5) {
    const OffsetFetchRequest request{
        .only = {.name = "billing",
                 .topics = std::vector<OffsetFetchRequest::Topic>{{.name = "logs", .partitions = {0}}}}};
    return ask<OffsetFetchResponse>(9, version, request).only.topics.at(0).partitions.at(0);
  }
};

TEST_F(KafkaGroups, HaveACoordinator) {
  const auto found = ask<FindCoordinatorResponse>(10, 2, FindCoordinatorRequest{.name = "billing"}).only;
  EXPECT_EQ(found.error, KafkaError::kNone);
  EXPECT_EQ(found.node, 1);
  EXPECT_EQ(found.host, "host1");
  EXPECT_EQ(found.port, 9092);
  const auto refused = ask<FindCoordinatorResponse>(10, 2, FindCoordinatorRequest{.name = "billing", .type = 1}).only;
  EXPECT_EQ(refused.error, KafkaError::kCoordinatorNotAvailable);  // the cluster's level is too low
}

TEST_F(KafkaGroups, KeepWhatTheirMembersCommit) {
  EXPECT_EQ(committed().offset, -1);
  const std::string member = join();
  EXPECT_EQ(commit(member, 1, 42), KafkaError::kNone);
  EXPECT_EQ(commit(member, 0, 43), KafkaError::kIllegalGeneration);
  EXPECT_EQ(committed().offset, 42);
  EXPECT_EQ(committed().metadata, "here");
  EXPECT_EQ(committed(1).offset, 42);
  const HeartbeatRequest heartbeat{.group = "billing", .generation = 1, .member = member};
  EXPECT_EQ(ask<HeartbeatResponse>(12, 3, heartbeat).error, KafkaError::kNone);
}

TEST_F(KafkaGroups, BeginWhereAGroupOfTheTextProtocolStands) {
  metadata::Command command;
  const metadata::PartitionPtr logs = cluster_.view()->find_partition("logs");
  metadata::CommitCursors::Position& position = *command.mutable_commit_cursors()->add_positions();
  position.set_topic_id(logs->id.value());
  position.set_epoch(logs->last().epoch.value());
  position.set_group("billing");
  position.set_offset(7);
  apply(command);
  EXPECT_EQ(committed().offset, 7);
}

TEST_F(KafkaGroups, AreListedDescribedAndDeleted) {
  const std::string member = join();
  const auto listed = ask<ListGroupsResponse>(16, 2, ListGroupsRequest{});
  ASSERT_EQ(listed.groups.size(), 1U);
  EXPECT_EQ(listed.groups[0].protocol_type, "consumer");
  const auto described = ask<DescribeGroupsResponse>(15, 4, DescribeGroupsRequest{.groups = {"billing", "other"}});
  ASSERT_EQ(described.groups.size(), 2U);
  EXPECT_EQ(described.groups[0].state, "Stable");
  EXPECT_EQ(described.groups[0].members.at(0).client_host, "/127.0.0.1");
  EXPECT_EQ(described.groups[1].state, "Dead");
  const DeleteGroupsRequest remove{.groups = {"billing"}};
  EXPECT_EQ(ask<DeleteGroupsResponse>(42, 1, remove).groups.at(0).error, KafkaError::kNonEmptyGroup);
  const LeaveGroupRequest leave{.group = "billing", .members = {{.member = member}}};
  EXPECT_EQ(ask<LeaveGroupResponse>(13, 3, leave).members.at(0).error, KafkaError::kNone);
  EXPECT_EQ(ask<DeleteGroupsResponse>(42, 1, remove).groups.at(0).error, KafkaError::kNone);
  EXPECT_EQ(ask<DeleteGroupsResponse>(42, 1, remove).groups.at(0).error, KafkaError::kGroupIdNotFound);
}

}  // namespace
}  // namespace walrus::kafka
