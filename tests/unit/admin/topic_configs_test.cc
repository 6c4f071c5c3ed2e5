#include "admin/topic_configs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <string>

#include "admin/topics.h"
#include "base/limits.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/partitions/topic_settings.h"

namespace walrus::admin {
namespace {

using metadata::TopicConfigs;
using testing::HasSubstr;

/// A topic of an earlier level, whose configs were set through a Kafka client.
metadata::TopicInfo topic_with(const TopicConfigs& configs, std::uint32_t replicas = 3) {
  metadata::TopicInfo topic;
  topic.replicas_wanted = replicas;
  topic.configs = configs;
  topic.at_creation.emplace();
  metadata::resolve_settings(topic);
  topic.at_creation.reset();
  return topic;
}

std::vector<TopicConfig> shown(const metadata::TopicInfo& topic, const TopicDefaults& defaults = {}) {
  return all_configs(*metadata::View::empty(), configs_of(topic, defaults), topic.replicas_wanted, defaults);
}

std::string value_of(const metadata::TopicInfo& topic, std::string_view name, const TopicDefaults& defaults = {}) {
  const auto all = shown(topic, defaults);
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
  EXPECT_EQ(checked_configs({{"compression.type", "\xff"}}, 3).error().code, ErrorCode::kInvalidArgument);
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
  EXPECT_EQ(configs_of(topic, {}), (TopicConfigs{{"retention.ms", "5"}, {"segment.ms", "7"}}));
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
    const auto settings = checked_configs(row.configs, 3);
    ASSERT_FALSE(settings) << row.reason;
    EXPECT_THAT(settings.error().detail, HasSubstr(row.reason));
  }
}

/// Tools that know only the older call read all configs, change one, and write all.
TEST(TopicConfigs, CanBeWrittenBackAsTheyWereRead) {
  for (const std::uint32_t replicas : {1u, 2u, 3u}) {
    TopicConfigs all;
    for (const TopicConfig& config : shown(topic_with({}, replicas))) {
      all[config.name] = config.value;
    }
    EXPECT_TRUE(checked_configs(all, replicas)) << replicas;
  }
}

TEST(TopicConfigs, ThatAreMisspeltAreRefusedWithTheNearestName) {
  const std::map<std::string, std::string> meant = {
      {"retension.ms", "retention.ms"},           {"log.retention.hours", "retention.ms"},
      {"retention_bytes", "retention.bytes"},     {"Cleanup.Policy", "cleanup.policy"},
      {"message.max.bytes", "max.message.bytes"}, {"min.insync.replica", "min.insync.replicas"}};
  for (const auto& [written, name] : meant) {
    EXPECT_THAT(checked_configs({{written, "1"}}, 3).error().detail, HasSubstr("did you mean " + name + "?"));
  }
}

TEST(TopicConfigs, ThatAnEarlierVersionHasStoredDoNotStandInTheWayOfAChange) {
  const auto topic = topic_with({{"my.own", "x"}, {"segment.bytes", "100"}});
  const auto command =
      plan_options(*metadata::View::empty(), topic, {.configs = ConfigChange{.set = {{"retention.ms", " 5 "}}}}, {});
  ASSERT_TRUE(command);
  EXPECT_EQ(*metadata::read_configs(command->set_topic_options().configs()),
            (TopicConfigs{{"my.own", "x"}, {"retention.ms", "5"}, {"segment.bytes", "100"}}));
  EXPECT_FALSE(plan_options(*metadata::View::empty(), topic, {.configs = ConfigChange{.set = {{"my.own", "y"}}}}, {}));
}

TEST(TopicConfigs, OfATopicThatIsOlderThanTheDefaultsAreShownAndKeptAsTheyHold) {
  const TopicDefaults defaults{.retention_ms = 1'000, .max_message_bytes = limits::kMessageBytes};
  const auto topic = topic_with({});
  EXPECT_EQ(value_of(topic, "retention.ms", defaults), "-1");
  EXPECT_EQ(value_of(topic, "max.message.bytes", defaults), "33554432");
  const auto kept =
      plan_options(*metadata::View::empty(), topic, {.configs = ConfigChange{.set = {{"segment.ms", "7"}}}}, defaults)
          ->set_topic_options()
          .settings();
  EXPECT_EQ(kept.retention_ms(), 0U);
  EXPECT_EQ(kept.max_message_bytes(), 0U);
  EXPECT_EQ(
      plan_options(*metadata::View::empty(), topic, {.configs = ConfigChange{.unset = {"retention.ms"}}}, defaults)
          ->set_topic_options()
          .settings()
          .retention_ms(),
      1'000U);
}

TEST(TopicConfigs, ChangeATopicExactlyIfTheyAreListedAsHavingAnEffect) {
  const TopicConfigs other_values{{"cleanup.policy", "compact"},
                                  {"compression.type", "gzip"},
                                  {"message.timestamp.type", "LogAppendTime"},
                                  {"remote.log.copy.disable", "true"},
                                  {"remote.storage.enable", "true"},
                                  {"walrus.fsync", "never"}};
  const TopicConfigs codec_of_level{
      {"compression.gzip.level", "gzip"}, {"compression.lz4.level", "lz4"}, {"compression.zstd.level", "zstd"}};
  EXPECT_EQ(topic_with({}).effective, metadata::EffectiveConfigs());
  for (const KnownConfig& config : known_configs()) {
    const std::string name(config.name);
    const std::string usual = config.type == ConfigType::kBoolean ? "false" : "2000000";
    TopicConfigs configs;
    if (codec_of_level.contains(name)) configs["compression.type"] = codec_of_level.at(name);
    const metadata::TopicInfo plain = topic_with(configs);
    configs[name] = other_values.contains(name) ? other_values.at(name) : usual;
    const metadata::TopicInfo topic = topic_with(configs);
    const bool changes =
        topic.options != plain.options || topic.effective != plain.effective || topic.segment_entries != 0;
    EXPECT_EQ(changes, config.effect == KnownConfig::Effect::kActs) << name;
  }
}

TEST(TopicConfigs, OfAnEarlierVersionMayBeAnyText) {
  const metadata::EffectiveConfigs parsed = topic_with({{"delete.retention.ms", "7 days"},
                                                        {"local.retention.ms", "-2"},
                                                        {"message.timestamp.after.max.ms", "-5"},
                                                        {"message.timestamp.difference.max.ms", "9"},
                                                        {"segment.bytes", "14"},
                                                        {"segment.ms", "0"}})
                                                .effective;
  EXPECT_EQ(parsed, (metadata::EffectiveConfigs{
                        .segment_bytes = limits::kMinSegmentBytes, .timestamp_after_ms = 9, .timestamp_before_ms = 9}));
}

std::string reference_table(KnownConfig::Effect effect) {
  const auto code = [](std::string_view text) { return text.empty() ? "" : "`" + std::string(text) + "`"; };
  const bool acts = effect == KnownConfig::Effect::kActs;
  std::string table =
      acts ? "| setting | alias | default | meaning |\n|---|---|---|---|\n" : "| config | why |\n|---|---|\n";
  for (const KnownConfig& config : known_configs()) {
    if (config.effect != effect) continue;
    table += "| " + code(config.name) + " | ";
    const std::string value = config.value == "9223372036854775807" ? "no limit" : code(config.value);
    if (acts)
      table += code(config.alias) + " | " + value + (config.flag.empty() ? "" : ", or " + code(config.flag)) + " | ";
    table += std::string(config.help.documentation) + " |\n";
  }
  return table;
}

TEST(TopicConfigs, HaveTheirTablesInTheManual) {
  std::ifstream page(WALRUS_DOCS_DIR "/reference/topic-configs.md");
  std::string text;
  std::getline(page, text, '\0');
  for (const auto effect : {KnownConfig::Effect::kActs, KnownConfig::Effect::kNone}) {
    const std::string table = reference_table(effect);
    EXPECT_TRUE(text.contains("\n\n" + table + "\n")) << "the page needs this table:\n" << table;
  }
}

}  // namespace
}  // namespace walrus::admin
