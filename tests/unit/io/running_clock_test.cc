#include "io/running_clock.h"

#include <gtest/gtest.h>

#include <chrono>

#include "io/sim/sim_loop.h"

namespace walrus::io {
namespace {

using namespace std::chrono_literals;

TEST(RunningClock, FollowsAnIdleLoopAndLeavesOutAPause) {
  SimWorld world(1);
  SimLoop& loop = world.make_loop("node");
  RunningClock clock(loop);
  clock.start();
  world.run_for(1h);
  EXPECT_EQ(clock.now(), loop.now());

  const TimePoint before = clock.now();
  loop.pause();
  world.run_for(96h);
  EXPECT_LE(clock.now() - before, RunningClock::kLongestStep) << "before the loop has run any timer";
  const TimePoint after_pause = clock.now();
  loop.resume();
  world.run_for(1h);
  EXPECT_GE(clock.now() - after_pause, 1h - 1s);
  EXPECT_LE(clock.now() - after_pause, 1h);
}

}  // namespace
}  // namespace walrus::io
