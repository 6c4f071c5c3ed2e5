#include "settings/config_file.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace walrus::settings {
namespace {

std::vector<std::string> values(std::string_view line) {
  const auto lines = parse_config_file(line);
  if (!lines || lines->size() != 1) return {"(not one setting)"};
  return lines->front().values;
}

TEST(ConfigFileText, HoldsBareAndQuotedValuesAndArrays) {
  using Values = std::vector<std::string>;
  EXPECT_EQ(values("a = 1"), Values{"1"});
  EXPECT_EQ(values("a=true # yes"), Values{"true"});
  EXPECT_EQ(values("  a\t= \"x # y\"\r\n"), Values{"x # y"});
  EXPECT_EQ(values(R"(a = "q\"b\\")"), Values{"q\"b\\"});
  EXPECT_EQ(values(R"(a = 'c:\d')"), Values{"c:\\d"});
  EXPECT_EQ(values("a = []"), Values{});
  EXPECT_EQ(values("a = [1, \"two\", 'three',]"), (Values{"1", "two", "three"}));
  EXPECT_EQ(values("a = \"\""), Values{""});
}

TEST(ConfigFileText, NumbersItsLinesFromOne) {
  const auto lines = parse_config_file("# first\n\na = 1\n   # indented\nb = 2");
  ASSERT_TRUE(lines);
  ASSERT_EQ(lines->size(), 2u);
  EXPECT_EQ((*lines)[0].number, 3u);
  EXPECT_EQ((*lines)[1].number, 5u);
  EXPECT_EQ((*lines)[1].name, "b");
}

using Read = std::map<std::string, std::vector<std::string>>;

Read read_all(std::string_view text) {
  const auto lines = parse_config_file(text);
  EXPECT_TRUE(lines) << text << ": " << lines.error().detail;
  Read read;
  for (const ConfigLine& line : lines.value_or(std::vector<ConfigLine>())) read[line.name] = line.values;
  return read;
}

TEST(ConfigFileText, KeepsTheMeaningOfBareValuesThatTomlRefusesOrTakesForSomethingElse) {
  EXPECT_EQ(read_all("host = localhost\nlevel = info\ndir = 1_0\nday = 1979-05-27\nport = 007\nids = [a, 1.50]\n"),
            (Read{{"host", {"localhost"}},
                  {"level", {"info"}},
                  {"dir", {"1_0"}},
                  {"day", {"1979-05-27"}},
                  {"port", {"007"}},
                  {"ids", {"a", "1.50"}}}));
  EXPECT_EQ(read_all("dir = \"caf\xE9\"  # Latin-1 \xE9\n"), (Read{{"dir", {"caf\xE9"}}}));
}

TEST(ConfigFileText, KnowsTheEscapesOfTomlAndWhatWasReadInTheirPlace) {
  const auto lines = parse_config_file("dir = \"/srv/caf\\u00e9\"\r\nold = \"C:\\walrus\"\nsame = \"q\\\"b\"\n");
  ASSERT_TRUE(lines) << lines.error().detail;
  ASSERT_EQ(lines->size(), 3u);
  EXPECT_EQ((*lines)[0].values, std::vector<std::string>{"/srv/caf\xC3\xA9"});
  EXPECT_EQ((*lines)[0].former, std::vector<std::string>{"/srv/cafu00e9"});
  EXPECT_EQ((*lines)[1].values, std::vector<std::string>{"C:walrus"}) << "no escape of TOML";
  EXPECT_TRUE((*lines)[2].former.empty());
}

TEST(ConfigFileText, IsReadInTheEncodingsThatEditorsAndShellsWrite) {
  const Read expected{{"a", {"1"}}, {"b", {"\xC3\xA9"}}};
  const std::string text = "a = 1\r\nb = \"\xC3\xA9\"\r\n";
  std::string little;
  std::string big;
  for (const char16_t unit : std::u16string_view(u"a = 1\r\nb = \"\u00E9\"\r\n")) {
    const std::string low(1, static_cast<char>(unit & 0xFF));
    const std::string high(1, static_cast<char>(unit >> 8));
    little += low + high;
    big += high + low;
  }
  EXPECT_EQ(read_all(text), expected);
  EXPECT_EQ(read_all("\xEF\xBB\xBF" + text), expected);
  EXPECT_EQ(read_all("\xFF\xFE" + little), expected);
  EXPECT_EQ(read_all("\xFE\xFF" + big), expected);
  EXPECT_EQ(read_all(little), expected) << "without a mark";
  EXPECT_EQ(read_all("a = 1\rb = \"\xC3\xA9\"\r"), expected) << "line ends of old";
  const auto broken = parse_config_file("\xFF\xFE" + little + "x");
  ASSERT_FALSE(broken);
  EXPECT_NE(broken.error().detail.find("UTF-16"), std::string::npos);
}

TEST(ConfigFileText, HasEveryCharacterInQuotesAndRefusesThoseBeyondAsciiOutside) {
  EXPECT_EQ(read_all("a = \"~\xC3\xA9\"  # \xC3\xA9\n[b] # \xEF\xB2\xBF\nc = { d = \"~41\xEF\xB8\x8F\" } # \xC3\xA9\n"),
            (Read{{"a", {"~\xC3\xA9"}}, {"b-c-d", {"~41\xEF\xB8\x8F"}}}));
  for (const auto text : {"\xEF\xB2\xBFname = 1", "gr\xC3\xB6n = 1", "a = \xE2\x80\x9Cx\xE2\x80\x9D", "a\xC2\xA0= 1"}) {
    const auto lines = parse_config_file(text);
    ASSERT_FALSE(lines) << text;
    EXPECT_NE(lines.error().detail.find("line 1: expected"), std::string::npos) << lines.error().detail;
  }
}

TEST(ConfigFileText, NamesSettingsByTheirSectionsToo) {
  const Read expected{{"client-port", {"9091"}}, {"client-host", {"h"}}, {"join", {"a:1", "b:2"}}};
  EXPECT_EQ(read_all("[client]\nport = 9091\nhost = h\n[walrus]\njoin = [\n \"a:1\", # one\n \"b:2\",\n]\n"), expected);
  EXPECT_EQ(read_all("client = { port = 9091, host = \"h\" }\njoin = ['a:1', 'b:2']\n"), expected);
  EXPECT_EQ(read_all("client.port = 9091\nclient.host = \"h\"\njoin = ['a:1', 'b:2']\n"), expected);
}

TEST(ConfigFileText, RefusesWhatNoSettingCanBe) {
  for (const auto text : {"a = [[1], [2]]", "a = \"\"\"x\ny\"\"\"", "[[a]]\nb = 1", "a = { b = 1.5 }"}) {
    const auto lines = parse_config_file(text);
    ASSERT_FALSE(lines) << text;
    EXPECT_NE(lines.error().detail.find("line 1: a"), std::string::npos) << text << ": " << lines.error().detail;
  }
}

TEST(ConfigFileText, RefusesWhatItDoesNotUnderstand) {
  for (const auto text : {"a", "a =", "= 1", "a 1", "a = \"open", "a = 'open", "a = 1 2", "a = [1", "a = [1 2]",
                          "a = \"x\\", "[=", "[\x18]"}) {
    const auto lines = parse_config_file(text);
    ASSERT_FALSE(lines) << text;
    EXPECT_NE(lines.error().detail.find("line 1"), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace walrus::settings
