#include "io/wal_pacer.h"

#include <gtest/gtest.h>

#include <array>
#include <chrono>

namespace walrus::io {
namespace {

using namespace std::chrono_literals;

constexpr TimePoint kPacerStart = TimePoint() + 1h;

TEST(WalPacer, PacesSmallWritesWhileAllWritesAreAsSlowAsAVolumes) {
  DiskSpeed speed(0);
  const WalPacer pacer(0, speed);
  EXPECT_FALSE(pacer.paces(4'096));
  for (int i = 0; i < 1'000; ++i) speed.on_wal_latency(1ms, false, kPacerStart);
  EXPECT_TRUE(pacer.paces(4'096));
  EXPECT_FALSE(pacer.paces(1 << 20));
  speed.on_wal_latency(400us, false, kPacerStart);
  EXPECT_FALSE(pacer.paces(4'096));
}

TEST(WalPacer, GivesTheLogsTwoFifthsOfTheStatedOperationsAfterABurst) {
  const DiskSpeed speed(0);
  WalPacer pacer(1'000, speed);
  EXPECT_TRUE(pacer.paces(4'096));
  const std::array<int, 8> logs{};
  for (const int& log : logs) EXPECT_LE(pacer.take_turn(&log, kPacerStart), kPacerStart);
  int turns = 8;
  while (pacer.take_turn(&logs[turns % logs.size()], kPacerStart) <= kPacerStart + 1s) ++turns;
  EXPECT_EQ(turns, 1 + 17 + 400) << "the first log was alone";
}

TEST(WalPacer, CountsWritesInARowOfALogThatIsNotAlone) {
  const DiskSpeed speed(0);
  WalPacer pacer(100, speed);
  const std::array<int, 2> logs{};
  pacer.take_turn(&logs.front(), kPacerStart);
  for (int i = 0; i < 17; ++i) pacer.take_turn(&logs.back(), kPacerStart);
  EXPECT_GT(pacer.take_turn(&logs.back(), kPacerStart), kPacerStart);
}

TEST(WalPacer, NeverDelaysALogThatIsAlone) {
  const DiskSpeed speed(0);
  WalPacer pacer(100, speed);
  const int log = 0;
  for (int i = 0; i < 1'000; ++i) ASSERT_LE(pacer.take_turn(&log, kPacerStart), kPacerStart);
}

}  // namespace
}  // namespace walrus::io
