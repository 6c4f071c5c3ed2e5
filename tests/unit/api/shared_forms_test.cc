#include "api/shared_forms.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace walrus::api {
namespace {

TEST(SharedForms, BytesThatAreNotUtf8AreReplaced) { EXPECT_EQ(json_text(Json("a\xff")), "\"a\xef\xbf\xbd\""); }

TEST(SharedForms, AConfigWithoutAValueIsUnset) {
  const auto change = change_from({}, {{"segment.ms", "1000"}, {"retention.ms", std::nullopt}});
  ASSERT_TRUE(change.configs);
  EXPECT_EQ(change.configs->set.size(), 1U);
  EXPECT_EQ(change.configs->set.at("segment.ms"), "1000");
  EXPECT_EQ(change.configs->unset, std::vector<std::string>{"retention.ms"});
}

TEST(SharedForms, AnAliasKeepsItsMeaningAndMustNotContradictItsSetting) {
  EXPECT_EQ(change_from({.retention_ms = 0}, {}).aliased, (metadata::TopicConfigs{{"retention.ms", "-1"}}));
  EXPECT_TRUE(change_from({.retention_ms = 5}, {{"retention.ms", "5"}}).with_aliased());
  EXPECT_EQ(change_from({.retention_ms = 7}, {{"retention.ms", "5"}}).with_aliased().error().code,
            ErrorCode::kInvalidArgument);
}

TEST(SharedForms, AnOptionWithoutALimitIsNull) {
  metadata::TopicInfo topic;
  topic.options.retention_bytes = 9;
  const Json json = options_json(topic);
  EXPECT_EQ(json.at("retention_bytes"), 9);
  EXPECT_TRUE(json.at("retention_ms").is_null());
}

TEST(SharedForms, OnlyASealedSegmentHasAnEnd) {
  metadata::SegmentInfo segment{.id = SegmentId(3), .base = Offset(10), .end = Offset(20)};
  EXPECT_EQ(segment_json(segment).at("state"), "open");
  EXPECT_TRUE(segment_json(segment).at("end_offset").is_null());
  segment.state = metadata::SegmentState::kSealed;
  EXPECT_EQ(segment_json(segment).at("state"), "sealed");
  EXPECT_EQ(segment_json(segment).at("end_offset"), 20);
}

}  // namespace
}  // namespace walrus::api
