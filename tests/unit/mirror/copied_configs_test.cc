#include "mirror/copied_configs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "admin/topic_configs.h"

namespace walrus::mirror {
namespace {

std::vector<metadata::TopicConfigs> ways_to_retain() {
  std::vector<metadata::TopicConfigs> all;
  for (const char* policy : {"delete", "compact", "compact,delete"}) {
    for (const char* ms : {"-1", "10", "20"}) {
      for (const char* bytes : {"-1", "10", "20"}) {
        all.push_back({{"cleanup.policy", policy}, {"retention.ms", ms}, {"retention.bytes", bytes}});
      }
    }
  }
  return all;
}

bool keeps_all_that(const metadata::TopicConfigs& configs, const metadata::TopicConfigs& other_configs) {
  const metadata::TopicOptions one = admin::options_from(configs, {});
  const metadata::TopicOptions other = admin::options_from(other_configs, {});
  // A limit of 0 means no limit. Subtracting 1 wraps it to the greatest number.
  return one.compacted <= other.compacted && one.retention_ms - 1 >= other.retention_ms - 1 &&
         one.retention_bytes - 1 >= other.retention_bytes - 1;
}

TEST(CopiedConfigs, AStandbyKeepsAllThatEitherSideKeptAndSaysWhenThatIsMore) {
  for (const metadata::TopicConfigs& source : ways_to_retain()) {
    for (const metadata::TopicConfigs& before : ways_to_retain()) {
      metadata::TopicConfigs copy = before;
      const bool keeps_more = !keep_at_least(source, copy, {}).empty();
      EXPECT_TRUE(keeps_all_that(copy, source) && keeps_all_that(copy, before));
      EXPECT_EQ(keeps_more, !keeps_all_that(source, copy));
      EXPECT_EQ(copy == before, keeps_all_that(before, source));
    }
  }
}

TEST(CopiedConfigs, ASourceWithoutALimitForFutureTimesGivesItsDefault) {
  const std::string either_way = "message.timestamp.difference.max.ms";
  SourceConfigs described{.configs = {{.name = either_way, .value = std::to_string(INT64_MAX)}}};
  EXPECT_TRUE(copied_configs(described, {})->configs.contains(either_way));
  described.configs.push_back({.name = "message.timestamp.after.max.ms", .value = "3600000"});
  EXPECT_TRUE(copied_configs(described, {})->configs.empty());
}

}  // namespace
}  // namespace walrus::mirror
