#include "admin/topics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <random>
#include <string>

#include "admin/cluster_defaults.h"
#include "admin/topic_configs.h"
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
  Status remove(const std::string& topic) { return answer(delete_topic(call(), {topic}, loop_)); }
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
  const auto set_retention = [this] { return alter("logs", {.aliased = configs_of_aliases({.retention_ms = 1'000})}); };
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

// The values are few, so that a topic's own retention often equals a default.
TEST_F(TopicsOfAnyProtocol, HaveTheirOwnRetentionOrElseTheClustersOrElseTheNodes) {
  const TopicDefaults node{.retention_ms = 1};
  std::map<std::string, std::optional<std::uint64_t>> own = {{"old", std::nullopt}, {"old-forever", 0}};
  ASSERT_TRUE(create({.name = "old"}, node) && create({.name = "old-forever"}));
  cluster_.raise_level();
  std::optional<std::uint64_t> of_cluster;
  std::mt19937 random(1);
  for (int step = 0; step < 400; ++step) {
    const auto value = random() % 3 == 0 ? std::nullopt : std::optional<std::uint64_t>(random() % 3);
    const auto change_of = [&](const std::string& config) {
      return value ? ConfigChange{.set = {{config, value == 0U ? "-1" : std::to_string(*value)}}}
                   : ConfigChange{.unset = {config}};
    };
    const metadata::TopicConfigs option = configs_of_aliases({.retention_ms = value});
    const std::string name = std::to_string(random() % 30);
    const bool by_option = value && random() % 2 == 0;
    if (random() % 3 == 0) {
      ASSERT_TRUE(answer(alter_cluster_defaults(call(), change_of("log.retention.ms"), node)));
      of_cluster = value;
    } else if (own.insert_or_assign(name, value).second) {
      ASSERT_TRUE(create(by_option ? NewTopic{.name = name, .aliased = option, .is_native = true}
                                   : NewTopic{.name = name, .partitions = 2, .configs = change_of("retention.ms").set},
                         node));
    } else {
      ASSERT_TRUE(answer(alter_topic(
          call(), name, by_option ? TopicChange{.aliased = option} : TopicChange{.configs = change_of("retention.ms")},
          node)));
    }
    metadata::ClusterState restored;
    ASSERT_TRUE(restored.restore(cluster_.state().snapshot()));
    ASSERT_EQ(restored.snapshot(), cluster_.state().snapshot());
    for (const auto& [each, chosen] : own) {
      const metadata::TopicInfo& topic = *restored.view()->find_topic(each);
      ASSERT_EQ(topic.options.retention_ms, chosen.value_or(of_cluster.value_or(1))) << each << " at step " << step;
      ASSERT_EQ(configs_of(topic, node).contains("retention.ms"), chosen.has_value()) << each << " at step " << step;
    }
  }
}

TEST_F(TopicsOfAnyProtocol, TakeAnyMixOfNamesAtEveryLevel) {
  for (const std::string name : {"before", "after"}) {
    ASSERT_TRUE(create({.name = name,
                        .configs = {{"compression.type", "zstd"}},
                        .aliased = configs_of_aliases({.segment_entries = 9, .retention_ms = 5})}));
    const auto changed = alter(name, {.partitions = 2,
                                      .aliased = configs_of_aliases({.retention_ms = 0, .retention_records = 4}),
                                      .configs = ConfigChange{.set = {{"walrus.fsync", "never"}}}});
    ASSERT_TRUE(changed) << changed.error().message();
    EXPECT_EQ((*changed)->partitions, 2U);
    EXPECT_EQ((*changed)->segment_entries, 9U);
    EXPECT_EQ((*changed)->effective.compression, metadata::CompressionType::kZstd);
    EXPECT_EQ((*changed)->options,
              (metadata::TopicOptions{.fsync = SyncPolicy{.kind = SyncPolicy::Kind::kNever}, .retention_records = 4}));
    const auto twice = alter(name, {.aliased = configs_of_aliases({.retention_ms = 0}),
                                    .configs = ConfigChange{.set = {{"retention.ms", "0"}}}});
    EXPECT_THAT(twice.error().detail, HasSubstr("retention_ms and retention.ms are one setting"));
    EXPECT_EQ((*configure(name, {.replace_all = true}))->options, (*changed)->options);
    cluster_.raise_level();
  }
}

TEST_F(TopicsOfAnyProtocol, InheritNoMoreInSyncReplicasThanAMajorityOfTheirOwn) {
  cluster_.raise_level();
  ASSERT_TRUE(answer(alter_cluster_defaults(call(), {.set = {{"min.insync.replicas", "2"}}}, {})));
  EXPECT_EQ((*create({.name = "three"}))->effective.min_insync_replicas, 2U);
  EXPECT_EQ((*create({.name = "one", .replicas = 1}))->effective.min_insync_replicas, 1U);
}

}  // namespace
}  // namespace walrus::admin
