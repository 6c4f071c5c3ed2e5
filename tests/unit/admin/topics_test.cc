#include "admin/topics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::admin {
namespace {

using testing::HasSubstr;

class TopicsOfAnyProtocol : public testing::Test {
 protected:
  TopicsOfAnyProtocol() {
    for (const std::uint64_t node : {1, 2, 3}) cluster_.add_node(NodeId(node));
  }
  Result<metadata::TopicPtr> create(NewTopic topic, const TopicDefaults& defaults = {}) {
    return answer(create_topic(call(), std::move(topic), defaults));
  }
  Result<metadata::TopicPtr> alter(const std::string& topic, TopicChange change) {
    WALRUS_TRY(answer(alter_topic(call(), topic, std::move(change), {})));
    return cluster_.view()->find_topic(topic);
  }
  Result<metadata::TopicPtr> grow(const std::string& topic, std::uint32_t partitions) {
    return alter(topic, {.partitions = partitions});
  }
  Result<metadata::TopicPtr> configure(const std::string& topic, ConfigChange change) {
    return alter(topic, {.configs = std::move(change)});
  }
  Result<Offset> delete_before(const std::string& partition, std::uint64_t before, std::uint64_t committed) {
    return answer(delete_records(
        call(), {.partition = partition, .before = Offset(before), .high_watermark = Offset(committed)}));
  }
  Status remove(const std::string& topic) { return answer(delete_topic(call(), topic, std::nullopt)); }
  Call call() { return Call::of_node(client_); }
  template <class T>
  Result<T> answer(io::Flow<Result<T>> flow) {
    std::optional<Result<T>> result;
    io::RunningFlow running;
    running.start(io::then(std::move(flow), [&](Result<T> given) { result = std::move(given); }));
    world_.run_ready();
    return result ? std::move(*result) : fail(ErrorCode::kTimedOut);
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeMetadataClient client_{cluster_, loop_};
};

TEST_F(TopicsOfAnyProtocol, AreCreatedOnceWithTheDefaultsOfTheNode) {
  const auto made =
      create({.name = "logs", .partitions = 4}, {.replicas = 2, .fsync = {.kind = SyncPolicy::Kind::kNever}});
  ASSERT_TRUE(made) << made.error().message();
  EXPECT_EQ((*made)->partitions, 4u);
  EXPECT_EQ((*made)->replicas_wanted, 2u);
  EXPECT_EQ((*made)->options.fsync->kind, SyncPolicy::Kind::kNever);
  EXPECT_EQ(create({.name = "logs"}).error().code, ErrorCode::kExists);
  EXPECT_EQ(create({.name = "none", .partitions = 0}).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(create({.name = "many", .replicas = 100}).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(create({.name = "x", .configs = {{"retention.ms", "soon"}}}).error().code, ErrorCode::kInvalidArgument);
}

TEST_F(TopicsOfAnyProtocol, GrowAndAreDeletedAsAWhole) {
  ASSERT_TRUE(create({.name = "logs", .partitions = 2}));
  ASSERT_TRUE(grow("logs", 5));
  EXPECT_EQ(cluster_.view()->partition_count(), 5u);
  EXPECT_EQ(grow("logs", 3).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(grow("absent", 3).error().code, ErrorCode::kTopicNotFound);
  EXPECT_EQ(remove("logs#1").error().code, ErrorCode::kRefused);
  EXPECT_TRUE(remove("logs"));
  EXPECT_EQ(cluster_.view()->partition_count(), 0u);
  EXPECT_EQ(remove("logs").error().code, ErrorCode::kTopicNotFound);
}

TEST_F(TopicsOfAnyProtocol, KeepConfigsThatAChangeDoesNotName) {
  ASSERT_TRUE(create({.name = "logs", .partitions = 2, .configs = {{"retention.ms", "1000"}, {"segment.ms", "5"}}}));
  const auto changed = configure("logs", {.set = {{"retention.bytes", "77"}}, .unset = {"segment.ms"}});
  ASSERT_TRUE(changed);
  EXPECT_EQ((*changed)->configs, (metadata::TopicConfigs{{"retention.bytes", "77"}, {"retention.ms", "1000"}}));
  EXPECT_EQ(cluster_.view()->find_partition("logs#1")->topic->options.retention_bytes, 77u);
  const auto replaced = configure("logs", {.replace_all = true, .set = {{"segment.ms", "6"}}});
  ASSERT_TRUE(replaced);
  EXPECT_EQ((*replaced)->options, metadata::TopicOptions());
  EXPECT_EQ(configure("logs", {.set = {{"retention.ms", "x"}}}).error().code, ErrorCode::kInvalidArgument);
}

TEST_F(TopicsOfAnyProtocol, AreChangedAlsoWhenAnotherChangeComesFirst) {
  ASSERT_TRUE(create({.name = "logs"}));
  client_.overtake_next([&] {
    metadata::Command command;
    command.mutable_set_topic_options()->set_topic_id(cluster_.view()->find_partition("logs")->id.value());
    command.mutable_set_topic_options()->set_expected_version(
        cluster_.view()->find_partition("logs")->topic->options_version);
    command.mutable_set_topic_options()->mutable_settings()->set_retention_records(9);
    ASSERT_TRUE(cluster_.apply(command).status);
  });
  const auto changed = configure("logs", {.set = {{"retention.bytes", "77"}}});
  ASSERT_TRUE(changed) << changed.error().message();
  EXPECT_EQ((*changed)->options.retention_records, 9u);
  EXPECT_EQ((*changed)->options.retention_bytes, 77u);
}

TEST_F(TopicsOfAnyProtocol, LoseExactlyTheRecordsThatAreDeleted) {
  ASSERT_TRUE(create({.name = "logs", .partitions = 2}));
  EXPECT_EQ(delete_before("logs#1", 7, 10).value(), Offset(7));
  EXPECT_EQ(delete_before("logs#1", 3, 10).value(), Offset(7));
  EXPECT_EQ(cluster_.view()->find_partition("logs")->start(), Offset(0));
  const auto beyond = delete_before("logs#1", 11, 10);
  ASSERT_FALSE(beyond);
  EXPECT_EQ(beyond.error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_THAT(beyond.error().detail, HasSubstr("ends at 10"));
}

TEST_F(TopicsOfAnyProtocol, GetNoRetentionByAnOptionIfTheyAreOnlyCompacted) {
  ASSERT_TRUE(create({.name = "logs", .configs = {{"cleanup.policy", "compact"}}}));
  const auto set_retention = [this] {
    TopicChange change;
    change.settings.set_retention_ms(1'000);
    return alter("logs", std::move(change));
  };
  EXPECT_THAT(set_retention().error().detail, HasSubstr("cleanup.policy=compact,delete"));
  ASSERT_TRUE(configure("logs", {.set = {{"cleanup.policy", "compact,delete"}}}));
  EXPECT_TRUE(set_retention());
}

TEST_F(TopicsOfAnyProtocol, LoseNoRecordsByOffsetIfTheyAreOnlyCompacted) {
  ASSERT_TRUE(create({.name = "logs", .partitions = 2, .configs = {{"cleanup.policy", "compact"}}}));
  EXPECT_EQ(delete_before("logs#1", 7, 10).error().code, ErrorCode::kRefused);
  ASSERT_TRUE(configure("logs", {.set = {{"cleanup.policy", "compact,delete"}}}));
  EXPECT_EQ(delete_before("logs#1", 7, 10).value(), Offset(7));
}

}  // namespace
}  // namespace walrus::admin
