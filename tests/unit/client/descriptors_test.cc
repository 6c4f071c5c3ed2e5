// A process that has no file descriptors left.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <chrono>

#include "tests/unit/client/fake_server.h"
#include "walrus/client/client.h"

namespace walrus::client {
namespace {

TEST(WithoutDescriptors, ACallFailsAndTheClientWorksOnceThereAreSome) {
  const testing::FakeServer server;
  ClientOptions options;
  options.endpoints = parse_endpoints(server.address()).value();
  options.request_timeout = std::chrono::milliseconds(500);
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit few{.rlim_cur = 3, .rlim_max = usual.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
  Client client(options);
  const auto refused = client.register_topic("t").get();
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text, ::testing::HasSubstr("Too many open files"));
  EXPECT_TRUE(client.register_topic("t").get());
}

}  // namespace
}  // namespace walrus::client
