#include "controller/repair/repair_space.h"

#include <gtest/gtest.h>

namespace walrus::controller {
namespace {

class RepairSpaceTest : public testing::Test {
 protected:
  using enum RepairSpace::Purpose;
  static storage::SegmentKey key(std::uint64_t segment) { return {PartitionId(1), SegmentId(segment)}; }

  DiskSpaceLeft disk_{.available = {250, 10'000}, .volume_bytes = 1'000};
  RepairCounters counters_;
  RepairSpace one_{[this] { return disk_; }, counters_};
  RepairSpace other_{[this] { return disk_; }, counters_};
};

TEST_F(RepairSpaceTest, AMoveLeavesMoreThanARestore) {
  EXPECT_FALSE(one_.reserve(key(1), 101, kMove));
  EXPECT_FALSE(one_.reserve(key(1), 201, kRestore));
  EXPECT_EQ(counters_.without_space, 1U);
  EXPECT_TRUE(one_.reserve(key(1), 200, kRestore));
  EXPECT_EQ(counters_.without_space, 0U);
}

TEST_F(RepairSpaceTest, ShardsDoNotTakeTheSameSpaceTwice) {
  EXPECT_TRUE(one_.reserve(key(1), 60, kMove));
  EXPECT_FALSE(other_.reserve(key(2), 41, kMove));
  EXPECT_EQ(counters_.without_space, 0U) << "it waits only for its turn";
  one_.release(key(1));
  EXPECT_TRUE(other_.reserve(key(2), 100, kMove));
}

TEST_F(RepairSpaceTest, AMoveLeavesInodesAndACompleteReplicaNeedsNothing) {
  disk_.available.inodes = 3'999;
  EXPECT_FALSE(one_.reserve(key(1), 1, kMove));
  EXPECT_TRUE(one_.reserve(key(2), 0, kMove));
}

}  // namespace
}  // namespace walrus::controller
