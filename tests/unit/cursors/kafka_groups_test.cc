#include "cursors/kafka_groups.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <optional>

#include "io/sim/sim_loop.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::cursors {
namespace {

/// The consumer group "billing" is at offset 10 of the topic "logs".
class KafkaGroups : public testing::Test {
 protected:
  KafkaGroups() {
    state_.add_node(NodeId(1));
    metadata::Command create;
    create.mutable_create_topic()->set_name("logs");
    logs_ = PartitionId(state_.apply(create).version);
    metadata::Command open;
    open.mutable_open_consumer_group()->set_group("billing");
    open.mutable_open_consumer_group()->set_node_id(1);
    state_.apply(open);
    metadata::CommitOffsets::Change commit = change();
    commit.add_positions()->set_log(logs_.value());
    commit.mutable_positions(0)->set_offset(10);
    apply(commit);
  }
  metadata::CommitOffsets::Change change() {
    metadata::CommitOffsets::Change change;
    change.set_group("billing");
    change.set_epoch(metadata::find_consumer_group(*state_.view(), "billing")->epoch.value());
    return change;
  }
  void apply(const metadata::CommitOffsets::Change& change) {
    metadata::Command command;
    *command.mutable_commit_offsets()->add_changes() = change;
    ASSERT_TRUE(state_.apply(command).status);
  }
  void set_members(std::uint32_t generation, std::uint32_t members) {
    metadata::CommitOffsets::Change made = change();
    made.set_generation(generation);
    made.set_members(members);
    apply(made);
  }
  Result<GroupResponse> execute(const GroupVerb& verb) {
    std::optional<Result<GroupResponse>> answer;
    change_kafka_group(metadata_, loop_, *state_.view()->find_partition(logs_), Offset(15),
                       {.verb = verb, .group = "billing"},
                       [&](Result<GroupResponse> given) { answer = std::move(given); });
    EXPECT_TRUE(world_.run_until([&] { return answer.has_value(); }, std::chrono::seconds(5)));
    return *answer;
  }
  nlohmann::ordered_json rows() {
    GroupList rows;
    add_kafka_groups(*state_.view(), logs_, Offset(15), rows);
    return nlohmann::ordered_json::parse(group_list_json(rows));
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::FakeMetadata state_;
  testing_fakes::FakeMetadataClient metadata_{state_, loop_};
  PartitionId logs_;
};

TEST_F(KafkaGroups, HaveNoLagOfDeletedRecords) {
  metadata::Command trim;
  trim.mutable_trim_topic()->set_topic_id(logs_.value());
  trim.mutable_trim_topic()->set_before(13);
  trim.mutable_trim_topic()->set_exact(true);
  ASSERT_TRUE(state_.apply(trim).status);
  EXPECT_EQ(rows().at(0).at("lag"), 2);
}

TEST_F(KafkaGroups, AreListedWithTheirMembers) {
  set_members(1, 4);
  EXPECT_EQ(rows().dump(), R"([{"group":"billing","offset":10,"committed":10,"end":15,"lag":5,)"
                           R"("kind":"kafka","members":4}])");
}

TEST_F(KafkaGroups, AreMovedWhileTheyHaveNoMembers) {
  set_members(1, 4);
  EXPECT_EQ(execute(verbs::Seek{Offset(3)}).error().code, ErrorCode::kRefused);
  set_members(2, 0);
  EXPECT_EQ(execute(verbs::Seek{Offset(3)})->first, Offset(3));
  EXPECT_EQ(execute(verbs::Seek{Offset(16)}).error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(rows()[0]["offset"], 3);
}

TEST_F(KafkaGroups, LoseTheirPositionWithForget) {
  ASSERT_TRUE(is_for_kafka_group(*state_.view(), logs_, {.verb = verbs::Seek{}, .group = "billing"}));
  EXPECT_TRUE(execute(verbs::Forget{}));
  EXPECT_FALSE(is_for_kafka_group(*state_.view(), logs_, {.verb = verbs::Seek{}, .group = "billing"}));
  EXPECT_TRUE(rows().empty());
}

TEST_F(KafkaGroups, AreListedWithoutAnOffsetWhileMembersSubscribe) {
  state_.raise_level();
  ASSERT_TRUE(execute(verbs::Forget{}));
  metadata::CommitOffsets::Change joined = change();
  joined.set_generation(1);
  joined.set_members(1);
  joined.set_protocol_type("consumer");
  joined.add_subscribed_topics(logs_.value());
  apply(joined);
  EXPECT_EQ(rows().dump(), R"([{"group":"billing","offset":0,"committed":0,"end":15,"lag":15,)"
                           R"("kind":"kafka","members":1,"has_offset":false}])");
  set_members(2, 0);
  EXPECT_TRUE(rows().empty());
}

TEST_F(KafkaGroups, AreNotReadWithByTextClients) {
  EXPECT_EQ(execute(verbs::Read{}).error().code, ErrorCode::kRefused);
  EXPECT_EQ(execute(verbs::Commit{}).error().code, ErrorCode::kRefused);
}

}  // namespace
}  // namespace walrus::cursors
