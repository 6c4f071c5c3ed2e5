#include "storage/volume.h"

#include <gmock/gmock.h>

#include "base/limits.h"
#include "io/sim/sim_disk.h"

namespace walrus::storage {
namespace {

class VolumeTest : public testing::Test {
 protected:
  VolumeTest() {
    EXPECT_TRUE(disk_.make_directories("/node/topics"));
    disk_.set_capacity(1'000 * limits::kMiB);
    volume_.keep_space_for_raft(0);
  }
  std::uint64_t reserve_mib() const { return volume_.reserve() / limits::kMiB; }

  io::SimWorld world_{1};
  io::SimDisk disk_{world_};
  Volume volume_{disk_, "/node", 0};
};

TEST_F(VolumeTest, TheReserveIsASettingWithAFloorThatGrowsWithTheSnapshot) {
  EXPECT_EQ(reserve_mib(), 28U);
  volume_.set_reserve(100 * limits::kMiB);
  EXPECT_EQ(reserve_mib(), 100U);
  volume_.keep_space_for_raft(160 * limits::kMiB);
  EXPECT_EQ(reserve_mib(), 208U);
}

TEST_F(VolumeTest, TheDefaultIsAShareOfALargeVolume) {
  disk_.set_capacity(10'000 * limits::kMiB);
  EXPECT_EQ(reserve_mib(), 100U);
  disk_.set_capacity(1'000'000 * limits::kMiB);
  EXPECT_EQ(reserve_mib(), 256U);
}

TEST_F(VolumeTest, FailoversAndMarkersGoDeeperThanRecordsButLeaveRaftItsShare) {
  disk_.set_capacity(28 * limits::kMiB);
  EXPECT_EQ(volume_.available(SpaceUse::kRecords).bytes, 0U);
  EXPECT_EQ(volume_.available(SpaceUse::kFailover).bytes, 4 * limits::kMiB);
  EXPECT_EQ(volume_.available(SpaceUse::kMarkers).bytes, 8 * limits::kMiB);
}

TEST_F(VolumeTest, ALackOfInodesIsAFullDiskAndIsNamed) {
  disk_.set_inodes(100);
  const auto left = volume_.left_after({1, 1});
  ASSERT_FALSE(left);
  EXPECT_EQ(left.error().code, ErrorCode::kDiskFull);
  EXPECT_THAT(left.error().detail, testing::ContainsRegex("^/node: [0-9]+ inodes are free"));
}

}  // namespace
}  // namespace walrus::storage
