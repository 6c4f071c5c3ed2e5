#include "http/parameters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>

namespace walrus::http {
namespace {

using testing::HasSubstr;

Parameters of_query(std::string_view query) {
  Parameters parameters;
  EXPECT_TRUE(parameters.add_query(query)) << query;
  return parameters;
}

/// Parses `body`. Returns what the audit log would say about it, or the error.
std::string read_body(std::string_view body) {
  Parameters parameters;
  const Status added = parameters.add_body(body);
  return added ? parameters.describe() : added.error().detail;
}

TEST(HttpParameters, JsonAndAFormSayTheSameAndNoPasswordIsDescribed) {
  for (const char* body : {R"({"max": 5, "offsets": [1, 2], "q": "a b", "wait": true, "password": "secret"})",
                           "max=5&offsets=1,2&&q=a+b&wait=true&password=secret\r\n"}) {
    EXPECT_EQ(read_body(body), " max=5 offsets=1,2 q=a b wait=true");
  }
  EXPECT_EQ(read_body(R"({"configs": {"a.b": 1, "c.d": null}})"), " a.b=1 c.d=(default)");
  EXPECT_EQ(read_body(" \r\n"), "");
}

TEST(HttpParameters, ABadBodyIsRefusedWithTheReason) {
  for (const auto& [body, reason] : {std::pair{"[1]", "expected a JSON object, found array"},
                                     {R"({"max": )", "the JSON is invalid"},
                                     {R"({"max": {"a": 1}})", "max is a string, a number or a boolean, not object"},
                                     {R"({"max": [[[[[1]]]]]})", "nested too deeply"},
                                     {"max=1&max=2", "max is given twice"},
                                     {"q=100%", "write a percent sign as %25"}}) {
    EXPECT_THAT(read_body(body), HasSubstr(reason));
  }
  EXPECT_THAT(of_query("header=a&header=b").all("header"), testing::ElementsAre("a", "b"));
}

TEST(HttpParameters, OnlyWholeNamesOfTheRouteAreKnown) {
  EXPECT_TRUE(of_query("skip=1&max=2").check_names("skip max"));
  for (const char* query : {"ma=1", "skip+max=1", "=1", "Max=1"}) {
    EXPECT_FALSE(of_query(query).check_names("skip max")) << query;
  }
}

TEST(HttpParameters, NumbersFlagsAndChoicesHaveDefaultsAndBounds) {
  const auto max = [](std::string_view query) { return of_query(query).number("max", 1, 100, 20); };
  EXPECT_EQ(max("").value(), 20U);
  EXPECT_EQ(max("max=100").value(), 100U);
  for (const char* query : {"max=0", "max=101", "max=-1", "max=", "max=1x", "max=18446744073709551617"}) {
    EXPECT_FALSE(max(query)) << query;
  }
  for (const auto& [query, value] : {std::pair{"", false}, {"f", true}, {"f=True", true}, {"f=0", false}}) {
    EXPECT_EQ(of_query(query).flag("f").value(), value) << query;
  }
  EXPECT_FALSE(of_query("f=yes").flag("f"));
  const auto sort = [](std::string_view query) { return of_query(query).choice("sort", {"name", "lag"}); };
  EXPECT_EQ(sort("").value(), "name");
  EXPECT_EQ(sort("sort=LAG").value(), "lag");
  EXPECT_EQ(sort("sort=size").error().detail, "sort is one of name, lag");
}

TEST(HttpParameters, AValueCannotAddAnOptionOfTheTextProtocol) {
  EXPECT_EQ(of_query("tries=3&dead=d&other=1").as_options("visible tries dead").value(), " tries=3 dead=d");
  EXPECT_FALSE(of_query("dead=d+tries%3D9").as_options("dead"));
}

}  // namespace
}  // namespace walrus::http
