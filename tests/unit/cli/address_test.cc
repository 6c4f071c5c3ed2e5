// The forms of addresses that people and their tools pass in --addr, in WALRUS_ADDR and to the client library.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/cli/program.h"
#include "tests/unit/client/fake_server.h"
#include "walrus/client/endpoint.h"

namespace walrus::testing {
namespace {

using ::testing::HasSubstr;

TEST(Address, IsUnderstoodAsOtherToolsWriteIt) {
  for (const char* text :
       {"host:9091", "tcp://host:9091", "http://host:9091/", "HTTP://host:9091", "walrus://host:9091/", "host:9091/",
        " host:9091 ", "host:9091\r", "\"host:9091\"", "'host:9091'", "\" tcp://host:9091/ \""}) {
    const auto endpoints = client::parse_endpoints(text);
    ASSERT_TRUE(endpoints) << text << ": " << endpoints.error().text;
    ASSERT_EQ(endpoints->size(), 1U) << text;
    EXPECT_EQ(endpoints->front().text(), "host:9091") << text;
  }
  for (const char* text :
       {"a:1,[::1]:2", "a:1, [::1]:2", "\"a:1\",\"[::1]:2\"", "\"a:1,[::1]:2\"", "tcp://a:1/,http://[::1]:2/"}) {
    const auto endpoints = client::parse_endpoints(text);
    ASSERT_TRUE(endpoints) << text << ": " << endpoints.error().text;
    ASSERT_EQ(endpoints->size(), 2U) << text;
    EXPECT_EQ(endpoints->back().text(), "[::1]:2") << text;
  }
}

TEST(Address, ThatCannotBeMeantIsRefusedWithTheCause) {
  const std::vector<std::pair<const char*, const char*>> refused = {
      {"host", "host:PORT"},
      {"http://host/", "host:PORT"},
      {"[::1]", "[::1]:PORT"},
      {"::1:9091", "brackets"},
      {":9091", "HOST:9091"},
      {"amqp://host:9091", "no address of a Walrus node"},
      {"http://host:9091/topics", "behind the port"},
      {"tcp://user:word@host:9091", "names no user"},
      {"a:1 b:2", "commas"},
      {"a:1;b:2", "commas"},
      {"host:port", "1 to 65535"},
      {"\"host:9091", "HOST:PORT"},
      {"//host:9091", "HOST:PORT"},
      {"tcp://", "HOST:PORT"},
      {"\"\"", "HOST:PORT"},
  };
  for (const auto& [text, cause] : refused) {
    const auto endpoints = client::parse_endpoints(text);
    ASSERT_FALSE(endpoints) << text;
    EXPECT_EQ(endpoints.error().kind, client::ErrorKind::kInvalidRequest) << text;
    EXPECT_THAT(endpoints.error().text, HasSubstr(cause)) << text;
  }
}

TEST(Address, OfTheCommandLineMayBeAUrl) {
  FakeServer server;
  EXPECT_EQ(run_program({"--addr", "http://" + server.address() + "/", "register", "logs"}).status, 0);
  const Outcome refused = run_program({"--addr", "https://" + server.address(), "register", "logs"});
  EXPECT_EQ(refused.status, 3);
  EXPECT_THAT(refused.err, HasSubstr(server.address() + ": the other side speaks no TLS"));
  EXPECT_EQ(server.requests().size(), 1U);
}

}  // namespace
}  // namespace walrus::testing
