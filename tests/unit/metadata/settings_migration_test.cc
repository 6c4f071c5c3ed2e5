// No value of a topic changes when its settings are migrated, whatever the released versions have stored.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "metadata/state/cluster_state.h"
#include "metadata/state/partitions/topic_settings.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/golden/read_golden.h"

namespace walrus::metadata {
namespace {

/// Few values, so that options, configs and defaults often agree.
class RandomSettings {
 public:
  explicit RandomSettings(std::uint64_t seed) : random_(seed) {}

  bool one_in(std::uint64_t count) { return random_() % count == 0; }

  TopicSettings settings(bool of_kafka) {
    TopicSettings settings;
    if (one_in(2)) settings.set_retention_ms(random_() % 3);
    if (one_in(2)) settings.set_retention_bytes(random_() % 3);
    if (one_in(3)) write_fsync({.kind = one_in(2) ? SyncPolicy::Kind::kAlways : SyncPolicy::Kind::kNever}, settings);
    if (of_kafka && one_in(2)) settings.set_max_message_bytes(random_() % 3);
    return settings;
  }

  TopicSettings settings_of_topic(bool of_kafka) {
    TopicSettings all = settings(of_kafka);
    if (one_in(3)) all.set_retention_records(random_() % 3);
    if (one_in(3)) all.set_max_bytes_per_second(random_() % 3);
    if (of_kafka && one_in(3)) all.set_log_append_time(one_in(2));
    if (of_kafka && one_in(3)) all.set_compacted(one_in(2));
    return all;
  }

  ConfigList configs(bool of_cluster) {
    static const std::map<std::string, std::vector<std::string>> kValues = {
        {"cleanup.policy", {"delete", "compact", "compact,delete", ""}},
        {"flush.ms", {"1", "9223372036854775807"}},
        {"max.message.bytes", {"1", "2", "33554432"}},
        {"message.timestamp.type", {"CreateTime", "LogAppendTime"}},
        {"retention.bytes", {"-1", "0", "2"}},
        {"retention.ms", {"-1", "0", "1", "2", "7 days"}},
        {"segment.ms", {"5"}}};
    TopicConfigs chosen;
    for (const auto& [name, values] : kValues) {
      const bool is_possible = !of_cluster || (name != "cleanup.policy" && name != "flush.ms");
      if (is_possible && one_in(3)) chosen[name] = values[random_() % values.size()];
    }
    ConfigList list;
    write_configs(chosen, list);
    return list;
  }

 private:
  std::mt19937_64 random_;
};

void expect_same_after_migration(ClusterState& state, const TopicSettings& node_defaults) {
  const ViewPtr before = state.view();
  Command command;
  *command.mutable_migrate_topic_settings()->mutable_node_defaults() = node_defaults;
  ASSERT_TRUE(state.apply(state.version() + 1, command));
  ClusterState restored;
  ASSERT_TRUE(restored.restore(state.snapshot()));
  ASSERT_EQ(restored.snapshot(), state.snapshot());
  EXPECT_FALSE(restored.view()->has_unmigrated_topics());
  for (const auto& [name, partition] : before->partitions()) {
    TopicInfo old = *partition->topic;
    const TopicInfo& now = *restored.view()->find_partition(name)->topic;
    if (old.options.max_message_bytes == limits::kMaxDecompressedBatchBytes) old.options.max_message_bytes = 0;
    // An earlier ALTER could give a retention to such a topic, which then was shown as compact,delete.
    const bool has_limit = old.options.retention_ms != 0 || old.options.retention_bytes != 0;
    if (has_limit || !old.options.compacted) old.effective.compact_only = false;
    EXPECT_EQ(now.options, old.options) << name;
    EXPECT_EQ(now.effective, old.effective) << name;
    EXPECT_EQ(now.segment_entries, old.segment_entries) << name;
    EXPECT_EQ(now.options_version, old.options_version) << name;
  }
}

TEST(SettingsMigration, ChangesNoValueOfAnyLevel) {
  for (std::uint64_t seed = 1; seed <= 300 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomSettings random(seed);
    testing_fakes::FakeMetadata cluster;
    cluster.add_node(NodeId(1));
    const bool has_configs = seed % 5 != 0;
    if (has_configs) cluster.raise_level();
    for (int step = 0; step < 30; ++step) {
      const std::string name = "t" + std::to_string(step % 10);
      Command command;
      if (const TopicPtr topic = cluster.view()->find_topic(name); !topic) {
        command.mutable_create_topic()->set_name(name);
        command.mutable_create_topic()->set_segment_entries(random.one_in(3) ? 7 : 0);
        *command.mutable_create_topic()->mutable_settings() = random.settings_of_topic(has_configs);
      } else if (has_configs && seed % 2 == 0 && random.one_in(5)) {
        SetClusterDefaults& set = *command.mutable_set_cluster_defaults();
        *set.mutable_configs() = random.configs(true);
        write_configs(with_defaults({}, cluster.view()->cluster_defaults()), *set.mutable_expected());
        *set.mutable_node_defaults() = random.settings(true);
      } else {
        SetTopicOptions& set = *command.mutable_set_topic_options();
        set.set_topic_id(topic->id.value());
        set.set_expected_version(topic->options_version);
        *set.mutable_settings() = random.settings_of_topic(has_configs);
        if (has_configs && random.one_in(2)) *set.mutable_configs() = random.configs(false);
      }
      ASSERT_TRUE(cluster.apply(command).status);
    }
    ClusterState state;
    ASSERT_TRUE(state.restore(cluster.state().snapshot()));
    expect_same_after_migration(state, random.settings(true));
  }
}

TEST(SettingsMigration, ADefaultThatCameWithTheUpgradeDoesNotShortenAnOlderTopic) {
  testing_fakes::FakeMetadata cluster;
  cluster.add_node(NodeId(1));
  cluster.raise_level();
  Command create;
  create.mutable_create_topic()->set_name("t");
  create.mutable_create_topic()->mutable_settings()->set_retention_ms(7'000);
  ASSERT_TRUE(cluster.apply(create).status);
  Command migrate;
  migrate.mutable_migrate_topic_settings()->mutable_node_defaults()->set_retention_ms(1'000);
  migrate.mutable_migrate_topic_settings()->mutable_node_defaults()->set_retention_bytes(1'000);
  ASSERT_TRUE(cluster.apply(migrate).status);

  const TopicPtr topic = cluster.view()->find_topic("t");
  Command remove_configs;
  remove_configs.mutable_set_topic_options()->set_topic_id(topic->id.value());
  remove_configs.mutable_set_topic_options()->set_expected_version(topic->options_version);
  remove_configs.mutable_set_topic_options()->mutable_configs();
  ASSERT_TRUE(cluster.apply(remove_configs).status);
  EXPECT_TRUE(cluster.view()->find_topic("t")->configs.empty());
  EXPECT_EQ(cluster.view()->find_topic("t")->options, TopicOptions{.retention_ms = 7'000});
}

TEST(SettingsMigration, ChangesNoValueOfTheFirstRelease) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ClusterState state;
    ASSERT_TRUE(state.restore(read_golden("metadata/level_1_state")));
    expect_same_after_migration(state, RandomSettings(seed).settings(true));
  }
}

}  // namespace
}  // namespace walrus::metadata
