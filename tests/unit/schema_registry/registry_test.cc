// Downloads are tested with a server, in tests/cli/decoding_test.py.
#include "schema_registry/registry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace walrus::schema_registry {
namespace {

TEST(SchemaRegistry, AUrlMayHaveAPathButNoPassword) {
  EXPECT_TRUE(check_url("http://127.0.0.1:8080/apis/ccompat/v7/"));
  EXPECT_FALSE(check_url("127.0.0.1:8080"));
  const Status refused = check_url("https://ann:secret@127.0.0.1");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().detail, testing::Not(testing::HasSubstr("secret")));
}

TEST(SchemaRegistry, AMissingLoginIsNamedBeforeAnyRequest) {
  const auto registry = Registry::open({.url = "http://127.0.0.1:1", .user_file = "no-such-login", .ca_file = ""});
  ASSERT_TRUE(registry);
  const Result<std::string> schema = (*registry)->schema(1);
  ASSERT_FALSE(schema);
  EXPECT_THAT(schema.error().detail, testing::HasSubstr("no-such-login"));
}

}  // namespace
}  // namespace walrus::schema_registry
