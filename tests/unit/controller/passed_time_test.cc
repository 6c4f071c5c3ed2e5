#include "controller/deletion/passed_time.h"

#include <gtest/gtest.h>

#include "controller/deletion/time_keeper.h"
#include "io/sim/sim_disk.h"
#include "io/sim/sim_loop.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;

io::TimePoint at(io::Duration since_start) { return io::TimePoint(since_start); }

TEST(PassedTimeTest, CountsFromWhereAVersionWasSeen) {
  PassedTime time;
  time.observe(5, at(0s), 1000);
  time.observe(5, at(3s), 0);
  time.observe(9, at(4s), 0);
  time.observe(9, at(10s), 0);
  EXPECT_EQ(time.ms_since(9), 6000u);
  EXPECT_EQ(time.ms_since(7), 6000u);
  EXPECT_EQ(time.ms_since(5), 10000u);
  EXPECT_EQ(time.ms_since(10), 0u) << "not seen yet";
  EXPECT_EQ(time.began_ms(), 1000);
}

TEST(PassedTimeTest, ANewNodeTakesOverWhatAnotherKnowsOfEarlierVersions) {
  PassedTime old_node;
  old_node.observe(5, at(0s), 1000);
  old_node.observe(7, at(4s), 0);
  old_node.observe(20, at(9s), 0);
  old_node.observe(21, at(10s), 0);
  PassedTime new_node;
  new_node.observe(9, at(100s), 50'000);
  new_node.observe(21, at(102s), 0);
  for (int repeat = 0; repeat < 2; ++repeat) {
    new_node.adopt_earlier(old_node);
    EXPECT_EQ(new_node.ms_since(5), 10'000u);
    EXPECT_EQ(new_node.ms_since(7), 6'000u);
    EXPECT_EQ(new_node.ms_since(9), 2'000u);
    EXPECT_EQ(new_node.ms_since(20), 0u) << "its own count stands";
  }
  EXPECT_EQ(PassedTime::parse(new_node.text()).value().ms_since(7), 6'000u);

  const PassedTime before = old_node;
  old_node.adopt_earlier(new_node);
  EXPECT_EQ(old_node, before);
}

TEST(PassedTimeTest, ALongSilenceCountsAsAShortOne) {
  PassedTime time;
  time.observe(1, at(0s), 0);
  time.observe(1, at(24h), 0);
  EXPECT_EQ(time.ms_since(1), 10'000u);
  time.observe(1, at(1h), 0);
  EXPECT_EQ(time.ms_since(1), 10'000u) << "back is no way to go";
}

TEST(PassedTimeTest, ManyVersionsNeedFewMarksAndNothingGetsOlderThanItIs) {
  PassedTime time;
  const auto step = 500ms;
  constexpr std::uint64_t kSteps = 400'000;
  for (std::uint64_t i = 0; i <= kSteps; ++i) time.observe(i + 1, at(i * step), 0);
  EXPECT_LE(time.marks(), PassedTime::kMaxMarks);
  for (std::uint64_t version = 1; version <= kSteps + 1; version += 37) {
    const std::uint64_t age = (kSteps + 1 - version) * 500;
    ASSERT_LE(time.ms_since(version), age) << version;
    ASSERT_GE(time.ms_since(version), age - age / 8) << version;
  }
}

TEST(PassedTimeTest, GoesOnAfterARestartWhereItStopped) {
  PassedTime time;
  time.observe(5, at(0s), 1'735'689'600'000);
  time.observe(8, at(2500ms), 0);
  const std::string text = time.text();
  EXPECT_EQ(text,
            "walrus passed time 1\n"
            "began 1735689600000\n"
            "passed 2500\n"
            "5 0\n"
            "8 2500\n"
            "crc32c 507763cc\n");
  auto again = PassedTime::parse(text);
  ASSERT_TRUE(again) << again.error().message();
  again->observe(8, at(77h), 0);
  again->observe(8, at(77h + 1s), 0);
  EXPECT_EQ(again->ms_since(5), 3500u);
  EXPECT_EQ(again->ms_since(8), 1000u);
  EXPECT_EQ(again->began_ms(), 1'735'689'600'000);
}

TEST(PassedTimeTest, MetadataFromABackupMakesNothingOlder) {
  PassedTime time;
  time.observe(5, at(0s), 1);
  for (int i = 1; i <= 100; ++i) time.observe(100 + static_cast<std::uint64_t>(i), at(i * 1s), 0);
  auto again = PassedTime::parse(time.text());
  ASSERT_TRUE(again);
  again->observe(50, at(0s), 2);  // version 101 will be a different command than before the restore
  again->observe(101, at(5s), 0);
  EXPECT_EQ(again->ms_since(101), 0u);
  EXPECT_EQ(again->ms_since(5), 105'000u);
  again = PassedTime::parse(time.text());
  again->observe(3, at(0s), 2);
  EXPECT_EQ(again->ms_since(3), 0u);
  EXPECT_EQ(again->began_ms(), 2);
}

TEST(PassedTimeTest, WhatIsNoRecordOfItIsRefused) {
  PassedTime time;
  time.observe(5, at(0s), 1);
  std::string text = time.text();
  EXPECT_EQ(PassedTime::parse("").error().code, ErrorCode::kCorrupt);
  EXPECT_EQ(PassedTime::parse(text.substr(0, text.size() - 3)).error().code, ErrorCode::kCorrupt);
  text[text.find("began")] = 'B';
  EXPECT_EQ(PassedTime::parse(text).error().code, ErrorCode::kCorrupt);
  EXPECT_EQ(PassedTime::parse("walrus passed time 2\n").error().code, ErrorCode::kUnsupported);
}

TEST(TimeKeeperTest, ANodeThatIsKilledLosesAMinuteAtMost) {
  io::SimWorld world(1);
  io::SimLoop& loop = world.make_loop("node");
  io::SimDisk disk(world);
  ASSERT_TRUE(disk.make_directories("/node"));
  ASSERT_TRUE(disk.sync_directory("/"));
  {
    TimeKeeper keeper(loop);
    keeper.keep_in(disk, "/node/passed_time");
    for (int i = 0; i < 300; ++i) {
      keeper.observe(7);
      world.run_for(1s);
    }
  }
  TimeKeeper next(loop);
  next.keep_in(disk, "/node/passed_time");
  EXPECT_GE(next.passed().ms_since(7), 240'000u);
  EXPECT_LE(next.passed().ms_since(7), 300'000u);
}

}  // namespace
}  // namespace walrus::controller
