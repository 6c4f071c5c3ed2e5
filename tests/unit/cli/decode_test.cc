#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "cli/decode/schema.h"

namespace walrus::cli {
namespace {

using namespace std::string_view_literals;
using testing::HasSubstr;

/// The JSON, or why there is none.
std::string decoded(const char* type, const std::string& schema, std::string_view bytes) {
  const auto decode = decoder_of({.type = type, .texts = {{.name = "", .text = schema}}});
  const Result<std::string> json = decode ? (*decode)(bytes) : fail(decode.error());
  return json ? *json : "refused: " + json.error().detail;
}

TEST(Decode, AvroKeepsEveryDigit) {
  const std::string decimal = R"({"type":"bytes","logicalType":"decimal","scale":2})";
  EXPECT_EQ(decoded("AVRO", decimal, "\x04\x07\xcf"), "19.99");
  EXPECT_EQ(decoded("AVRO", decimal, "\x02\xfb"), "-0.05");
  EXPECT_EQ(decoded("AVRO", R"("long")", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"), "-9223372036854775808");
  EXPECT_EQ(decoded("AVRO", R"("float")", "\xcd\xcc\xcc\x3d"), "0.1");
  EXPECT_EQ(decoded("AVRO", R"("float")", "\0\0\xc0\x7f"sv), R"("nan")");
}

TEST(Decode, AvroShowsTimesBefore1970) {
  EXPECT_EQ(decoded("AVRO", R"({"type":"int","logicalType":"date"})", "\x01"), R"("1969-12-31")");
  EXPECT_EQ(decoded("AVRO", R"({"type":"long","logicalType":"timestamp-millis"})", "\x01"),
            R"("1969-12-31T23:59:59.999Z")");
}

TEST(Decode, AvroReadsBlocksWithTheirSizes) {
  EXPECT_EQ(decoded("AVRO", R"({"type":"array","items":"int"})", "\x03\x04\x02\x04\x02\x06\0"sv), "[1,2,3]");
}

TEST(Decode, AvroRefusesWhatDoesNotFitOrEnd) {
  EXPECT_THAT(decoded("AVRO", R"("int")", "\x02\x02"), HasSubstr("bytes follow"));
  EXPECT_THAT(decoded("AVRO", R"(["null"])", "\x02"), HasSubstr("no such member"));
  EXPECT_THAT(decoded("AVRO", R"("shop.Item")", ""), HasSubstr("does not define"));
  EXPECT_THAT(decoded("AVRO", R"({"type":"record","name":"R","fields":[{"name":"r","type":"R"}]})", ""),
              HasSubstr("too deeply"));
  EXPECT_THAT(decoded("AVRO", R"({"type":"array","items":"null"})", "\xfe\xff\xff\xff\x7f"), HasSubstr("too many"));
}

TEST(Decode, ProtobufRefusesAnOptionThatIsNestedTooDeeply) {
  std::string option = "syntax = 'proto3'; message M {} option (x) = {";
  for (int depth = 0; depth < 100'000; ++depth) option += "a<";
  EXPECT_THAT(decoded("PROTOBUF", option + std::string(100'000, '>') + "};", ""), HasSubstr("too deeply"));
}

TEST(Decode, ProtobufFollowsTheIndexesOfMessages) {
  const std::string schema = "syntax='proto3'; message A { int32 a_1=1; } message B { message C { int64 c=1; } }";
  EXPECT_EQ(decoded("PROTOBUF", schema, "\0\x08\x07"sv), R"({"a_1":7})");
  EXPECT_EQ(decoded("PROTOBUF", schema, "\x04\x02\0\x08\x07"sv), R"({"c":"7"})");
  EXPECT_THAT(decoded("PROTOBUF", schema, "\x02\x04"), HasSubstr("no such message"));
}

TEST(Decode, ProtobufTakesNoEntryOfAMapForAMessage) {
  const std::string schema = "syntax='proto3'; message A { map<string, int32> m=1; message B { string s=1; } }";
  EXPECT_EQ(decoded("PROTOBUF", schema, "\x04\0\0\x0a\x01x"sv), R"({"s":"x"})");
  EXPECT_EQ(decoded("PROTOBUF", schema, "\x04\0\x02\x0a\x01x"sv), R"({"s":"x"})");
}

TEST(Decode, ProtobufHidesNoField) {
  EXPECT_THAT(decoded("PROTOBUF", "syntax='proto3'; message A { int32 a=1; }", "\0\x10\x07"sv), HasSubstr("lack"));
  EXPECT_THAT(decoded("PROTOBUF", "syntax='proto3'; import 'b.proto'; message A { B b=1; }", "\0\x0a\x02\x08\x07"sv),
              HasSubstr("refused"));
}

TEST(Decode, JsonStaysAsItWasWritten) {
  EXPECT_EQ(decoded("JSON", "{}", "{\"a\":\r\n1.10000000000000000001}"), R"({"a":1.10000000000000000001})");
  EXPECT_THAT(decoded("JSON", "{}", "{"), HasSubstr("not JSON"));
}

}  // namespace
}  // namespace walrus::cli
