#include "io/quota.h"

#include <gtest/gtest.h>

namespace walrus::io {
namespace {

constexpr DiskSpace kVolume{.size_bytes = 1'000, .free_bytes = 600, .free_inodes = 50};

TEST(Quota, TheLowerLimitCountsWhereItLeavesLessThanTheVolume) {
  const DiskSpace left = within(kVolume, {.bytes = {.soft = 300, .hard = 400, .used = 100}, .inodes = {0, 20, 15}});
  EXPECT_EQ(left.size_bytes, 300U);
  EXPECT_EQ(left.free_bytes, 200U);
  EXPECT_EQ(left.free_inodes, 5U);
}

TEST(Quota, OneThatIsExceededLeavesNothing) {
  EXPECT_EQ(within(kVolume, {.bytes = {.soft = 300, .hard = 0, .used = 350}, .inodes = {}}).free_bytes, 0U);
}

TEST(Quota, NoneOrAnAmpleOneChangesNothing) {
  for (const Quota& quota : {Quota{}, Quota{.bytes = {0, 5'000, 100}, .inodes = {0, 5'000, 1}}}) {
    const DiskSpace left = within(kVolume, quota);
    EXPECT_EQ(left.size_bytes, kVolume.size_bytes);
    EXPECT_EQ(left.free_bytes, kVolume.free_bytes);
    EXPECT_EQ(left.free_inodes, kVolume.free_inodes);
  }
}

}  // namespace
}  // namespace walrus::io
