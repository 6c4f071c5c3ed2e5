#include "admin/topic_configs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "metadata/state/topic_settings.h"

namespace walrus::admin {
namespace {

using metadata::TopicConfigs;
using testing::HasSubstr;

/// A topic whose configs were set through a Kafka client.
metadata::TopicInfo topic_with(const TopicConfigs& configs, std::uint32_t replicas = 3) {
  metadata::TopicInfo topic;
  topic.replicas_wanted = replicas;
  const auto settings = settings_from(configs, replicas);
  EXPECT_TRUE(settings);
  EXPECT_TRUE(metadata::apply_settings(*settings, topic.options));
  topic.configs = std::make_shared<const TopicConfigs>(configs);
  return topic;
}

std::string value_of(const metadata::TopicInfo& topic, std::string_view name) {
  const auto all = all_configs(*metadata::View::empty(), topic);
  const auto found = std::ranges::find(all, name, &TopicConfig::name);
  return found == all.end() ? "(none)" : found->value;
}

TEST(TopicConfigs, SelectTheOptionsOfTheTopic) {
  const auto options = topic_with({{"retention.ms", "60000"},
                                   {"retention.bytes", "1000"},
                                   {"max.message.bytes", "2000"},
                                   {"message.timestamp.type", "LogAppendTime"}})
                           .options;
  EXPECT_EQ(options.retention_ms, 60'000u);
  EXPECT_EQ(options.retention_bytes, 1000u);
  EXPECT_EQ(options.max_message_bytes, 2000u);
  EXPECT_TRUE(options.log_append_time);
  EXPECT_EQ(topic_with({{"retention.ms", "-1"}}).options.retention_ms, 0u);
  EXPECT_EQ(topic_with({{"retention.ms", "0"}}).options.retention_ms, 1u);
  EXPECT_EQ(topic_with({}).options, metadata::TopicOptions());
}

TEST(TopicConfigs, OfACompactedTopicDeleteNothingUnlessTheySaySo) {
  const auto compacted = topic_with({{"cleanup.policy", "compact"}, {"retention.ms", "60000"}}).options;
  EXPECT_TRUE(compacted.compacted);
  EXPECT_TRUE(compacted.retains_all());
  const auto both = topic_with({{"cleanup.policy", "compact,delete"}, {"retention.ms", "60000"}}).options;
  EXPECT_TRUE(both.compacted);
  EXPECT_EQ(both.retention_ms, 60'000u);
}

TEST(TopicConfigs, AreText) {
  EXPECT_EQ(settings_from({{"my.own", "\xff"}}, 3).error().code, ErrorCode::kInvalidArgument);
}

TEST(TopicConfigs, AreGivenBackAsTheyWereSaid) {
  const auto topic =
      topic_with({{"cleanup.policy", "compact,delete"}, {"retention.ms", "0"}, {"segment.ms", "7"}, {"my.own", "x"}});
  EXPECT_EQ(value_of(topic, "cleanup.policy"), "compact,delete");
  EXPECT_EQ(value_of(topic, "retention.ms"), "0");
  EXPECT_EQ(value_of(topic, "segment.ms"), "7");
  EXPECT_EQ(value_of(topic, "my.own"), "x");
  EXPECT_EQ(value_of(topic, "retention.bytes"), "-1");
  EXPECT_EQ(value_of(topic, "min.insync.replicas"), "1") << "there are no nodes for more copies";
}

TEST(TopicConfigs, ShowWhatWasChangedOtherwiseSince) {
  auto topic = topic_with({{"retention.ms", "60000"}, {"segment.ms", "7"}});
  topic.options.retention_ms = 5;  // ALTER logs retention_ms=5
  EXPECT_EQ(configs_of(topic), (TopicConfigs{{"retention.ms", "5"}, {"segment.ms", "7"}}));
  topic.options.retention_ms = 0;
  EXPECT_EQ(value_of(topic, "retention.ms"), "-1");
}

TEST(TopicConfigs, ThatPromiseTooMuchOrMakeNoSenseAreRefusedWithTheReason) {
  const struct {
    TopicConfigs configs;
    const char* reason;
  } rows[] = {{{{"min.insync.replicas", "3"}}, "min.insync.replicas=3: a write is acknowledged by 2 of 3 replicas"},
              {{{"min.insync.replicas", "0"}}, "the least value is 1"},
              {{{"remote.storage.enable", "true"}}, "remote.storage.enable"},
              {{{"retention.ms", "a week"}}, "retention.ms=a week: this is not a number"},
              {{{"retention.ms", "-2"}}, "the least value is -1"},
              {{{"cleanup.policy", "shred"}}, "cleanup.policy=shred"},
              {{{"message.timestamp.type", "now"}}, "message.timestamp.type=now"},
              {{{"preallocate", "yes"}}, "neither true nor false"},
              {{{"max.message.bytes", "-5"}}, "max.message.bytes=-5"}};
  for (const auto& row : rows) {
    const auto settings = settings_from(row.configs, 3);
    ASSERT_FALSE(settings) << row.reason;
    EXPECT_THAT(settings.error().detail, HasSubstr(row.reason));
  }
}

/// Tools that know only the older call read all configs, change one, and write all.
TEST(TopicConfigs, CanBeWrittenBackAsTheyWereRead) {
  for (const std::uint32_t replicas : {1u, 2u, 3u}) {
    TopicConfigs all;
    for (const TopicConfig& config : all_configs(*metadata::View::empty(), topic_with({}, replicas))) {
      all[config.name] = config.value;
    }
    EXPECT_TRUE(settings_from(all, replicas)) << replicas;
  }
}

}  // namespace
}  // namespace walrus::admin
