#include "base/ip_address.h"

#include <gtest/gtest.h>

namespace walrus {
namespace {

TEST(IpAddress, HasOneSpelling) {
  for (const char* v4 : {"10.0.0.7", "::ffff:10.0.0.7", "::FFFF:a00:7", "[::ffff:10.0.0.7]"}) {
    EXPECT_EQ(canonical_address(v4), "10.0.0.7") << v4;
  }
  for (const char* v6 : {"fe80::a", "fe80:0:0:0:0:0:0:a", "FE80::000A", "fe80::a%eth0", "[fe80::a]"}) {
    EXPECT_EQ(canonical_address(v6), "fe80::a") << v6;
  }
}

TEST(IpAddress, IsNoNameAndNoNetwork) {
  for (const char* other : {"", "*", "localhost", "10.0.0.0/8", "10.0.0", "010.0.0.7", "10.0.0.7:9092", "10.0.0.7 "}) {
    EXPECT_EQ(canonical_address(other), std::nullopt) << other;
  }
}

}  // namespace
}  // namespace walrus
