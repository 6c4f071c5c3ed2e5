#include "replication/disk_pace.h"

#include <gtest/gtest.h>

#include <vector>

namespace walrus::replication {
namespace {

using namespace std::chrono_literals;

struct Took {
  io::Duration own;
  io::Duration quorum;
};

/// Appends one after the other, for ten seconds. The result is the time at which the disk is first found slow.
std::optional<io::Duration> found_slow(const std::vector<Took>& pattern) {
  DiskPace pace;
  io::TimePoint now{};
  for (std::uint64_t count = 0; now < io::TimePoint{} + 10s; ++count) {
    const Took took = pattern[count % pattern.size()];
    const Offset before(count);
    const Offset end(count + 1);
    pace.appended(end, now);
    const bool quorum_first = took.quorum < took.own;
    EXPECT_FALSE(
        pace.moved(quorum_first ? end : before, quorum_first ? before : end, now + std::min(took.own, took.quorum)));
    now += std::max(took.own, took.quorum);
    if (pace.moved(end, end, now)) return now - io::TimePoint{};
  }
  return std::nullopt;
}

TEST(DiskPace, ADiskFarSlowerThanTheQuorumIsFoundAfterASecond) { EXPECT_EQ(found_slow({{25ms, 1ms}}), 1s); }

TEST(DiskPace, BusyFollowersDoNotHideASlowDisk) {
  EXPECT_EQ(found_slow({{25ms, 3ms}, {25ms, 4ms}, {25ms, 3ms}, {25ms, 5ms}, {25ms, 15ms}, {25ms, 3ms}}), 1s);
}

TEST(DiskPace, ThreeAppendsAreNeededUnlessTheyAreFarSlowerThanTheQuorum) {
  EXPECT_EQ(found_slow({{550ms, 1ms}}), 1650ms);
  EXPECT_EQ(found_slow({{900ms, 100ms}}), 2700ms);
  EXPECT_EQ(found_slow({{900ms, 10ms}}), 1800ms);
}

TEST(DiskPace, AnAppendIsLackingFromWhenTheQuorumHasIt) {
  DiskPace pace;
  const io::TimePoint begun{};
  pace.appended(Offset(1), begun);
  EXPECT_FALSE(pace.lacks_append_for(400ms, begun + 2s));
  pace.moved(Offset(1), Offset(0), begun + 2s);
  EXPECT_FALSE(pace.lacks_append_for(400ms, begun + 2399ms));
  EXPECT_TRUE(pace.lacks_append_for(400ms, begun + 2400ms));
  pace.moved(Offset(1), Offset(1), begun + 3s);
  EXPECT_FALSE(pace.lacks_append_for(400ms, begun + 3s));
}

TEST(DiskPace, OtherDisksAreNotSlow) {
  EXPECT_FALSE(found_slow({{9ms, 100us}})) << "fast enough";
  EXPECT_FALSE(found_slow({{40ms, 20ms}})) << "all disks are slow";
  EXPECT_FALSE(found_slow({{20ms, 200ms}})) << "the followers are slow";
  EXPECT_FALSE(found_slow({{500ms, 1ms}, {1ms, 1ms}})) << "single bad moments";
  EXPECT_FALSE(found_slow({{1500ms, 1ms}, {1ms, 1ms}})) << "single pauses";
}

}  // namespace
}  // namespace walrus::replication
