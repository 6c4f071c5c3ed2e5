#include "record_json/record.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <optional>
#include <string>

namespace walrus::record_json {
namespace {

std::string why_refused(const char* text) {
  Json object = Json::parse(text);
  const Result<Record> record = take_record(object);
  return record ? "accepted" : record.error().detail;
}

TEST(RecordJson, NullEmptyAndBinaryBytesStayApart) {
  Json object;
  set_bytes(object, "key", "");
  add_header(object, "a", std::nullopt);
  add_header(object, "a", "\xff");
  set_bytes(object, "value", std::nullopt);
  EXPECT_EQ(object.dump(),
            R"({"key":"","headers":[{"name":"a","value":null},{"name":"a","value_base64":"/w=="}],"value":null})");
  const Record wanted{.key = "", .headers = {{.name = "a", .value = std::nullopt}, {.name = "a", .value = "\xff"}}};
  EXPECT_TRUE(take_record(object) == wanted);
  EXPECT_TRUE(object.empty());
}

TEST(RecordJson, AMemberThatCannotBeMeantIsNamed) {
  using testing::HasSubstr;
  EXPECT_THAT(why_refused(R"({"key":"a","key_base64":"YQ=="})"), HasSubstr("exclude each other"));
  EXPECT_THAT(why_refused(R"({"headers":[{"value":"1"}]})"), HasSubstr("no name"));
  EXPECT_THAT(why_refused(R"({"headers":[{"key":"a","value":"1"}]})"), HasSubstr("'key' is none of"));
  EXPECT_THAT(why_refused(R"({"partition":-1})"), HasSubstr("partition"));
  EXPECT_THAT(why_refused(R"({"timestamp_ms":1.5})"), HasSubstr("timestamp_ms"));
}

}  // namespace
}  // namespace walrus::record_json
