#include "admin/group_configs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/consumer_groups/group_configs.h"

namespace walrus::admin {
namespace {

TEST(GroupConfigs, ADurationCountsBackFromNow) {
  constexpr std::int64_t kNow = 1'000'000'000;
  EXPECT_EQ(share_start("by_duration:P1DT2H3M0.5S", kNow)->value, kNow - 93'780'500U);
  EXPECT_EQ(share_start("by_duration:p99999999999999999999d", kNow)->value, 0U);
  for (const std::string wrong : {"", "P", "PT", "P1H", "PT1S1M", "PT-1S", "PT1.2.3S", "PTS", "1h"}) {
    EXPECT_FALSE(share_start("by_duration:" + wrong, kNow)) << wrong;
  }
}

TEST(GroupConfigs, HeartbeatsAreKafkasUnlessTheyAreSetOrTheSessionIsShort) {
  EXPECT_EQ(metadata::consumer_timing({}).heartbeat.count(), 5'000);
  EXPECT_EQ(metadata::share_timing({{"share.heartbeat.interval.ms", "100"}}).heartbeat.count(), 100);
  const metadata::GroupConfigs short_session{{"consumer.session.timeout.ms", "3000"}};
  EXPECT_EQ(metadata::consumer_timing(short_session).heartbeat.count(), 1'000);
  EXPECT_EQ(metadata::share_timing(short_session).heartbeat.count(), 5'000);
  EXPECT_TRUE(changed_group_configs(short_session, {.set = {{"share.auto.offset.reset", "earliest"}}}));
}

TEST(GroupConfigs, ARefusalNamesItsCause) {
  const auto refusal = [](std::string name, std::string value) {
    const auto changed = changed_group_configs({}, {.set = {{std::move(name), std::move(value)}}});
    return changed ? "accepted" : changed.error().detail;
  };
  EXPECT_THAT(refusal("auto.offset.reset", "earliest"), testing::HasSubstr("did you mean share.auto.offset.reset"));
  EXPECT_THAT(refusal("share.heartbeat.interval.ms", "45000"), testing::HasSubstr("must be greater than"));
  EXPECT_THAT(refusal("share.isolation.level", "read_uncommitted"), testing::HasSubstr("committed records only"));
  EXPECT_THAT(refusal("errors.deadletterqueue.topic.name", "a b"), testing::HasSubstr("no topic can have"));
}

TEST(GroupConfigs, OutliveASnapshotAndOverrideOnlyQueuesOfTheShareGroup) {
  metadata::Draft draft(5);
  metadata::SetGroupConfigs set;
  set.set_group("g");
  *set.mutable_configs() = metadata::to_config_list({{"errors.deadletterqueue.topic.name", "dead"}});
  ASSERT_TRUE(set_group_configs(draft, set) && set_group_configs(draft, set));
  set.clear_configs();
  EXPECT_EQ(set_group_configs(draft, set).error().code, ErrorCode::kConflict);
  metadata::Snapshot snapshot;
  for (const auto& stripe : draft.stripes()) write_group_configs(stripe, snapshot);
  metadata::Draft restored(5);
  ASSERT_TRUE(restore_group_configs(restored, snapshot));
  EXPECT_EQ(effective_settings(restored, "jobs", "g", metadata::share_queue_settings()).dead_topic, "dead");
  EXPECT_EQ(effective_settings(restored, "dead", "g", metadata::share_queue_settings()).dead_topic, "");
  EXPECT_EQ(effective_settings(restored, "jobs", "g", {}).dead_topic, "");
}

}  // namespace
}  // namespace walrus::admin
