// Copies of sealed segments that rot or fail: found, given up and made anew, unless they are the last.
#include "controller/repair/scrubber.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/controller/repair_fixture.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::UnorderedElementsAre;

TEST_F(RepairTest, ScrubbingFindsRotStrikesTheCopyOffAndItIsMadeAnew) {
  seal(3, {1, 2, 3});
  worker(3).scrubber.begin_round([] {});
  run_for(1s);
  EXPECT_EQ(worker(3).counters.scrubbed_segments, 1u);
  EXPECT_EQ(worker(3).counters.damage_found, 0u);

  copy(3)->rot(6);
  worker(3).scrubber.begin_round([] {});
  run_for(1s);
  EXPECT_EQ(worker(3).counters.damage_found, 1u);
  EXPECT_THAT(holders(), ElementsAre(1, 2));
  EXPECT_EQ(copy(3), nullptr) << "it was set aside";
  start_repair();
  run_for(1s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  EXPECT_EQ(worker(3).counters.healed, 1u);
}

TEST_F(RepairTest, ACopyWhoseFileFailedIsGivenUpAndMadeAnew) {
  seal(3, {1, 2, 3});
  for (auto& each : workers_) each->scrubber.start();
  start_repair();
  copy(3)->poison();
  run_for(15s);
  EXPECT_EQ(worker(3).counters.healed, 1u);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  ASSERT_NE(copy(3), nullptr);
  EXPECT_TRUE(copy(3)->status());
}

TEST_F(RepairTest, TheOnlyCopyIsKeptEvenWhenItIsDamaged) {
  seal(1, {1});
  copy(1)->rot(6);
  worker(1).scrubber.suspect({logs()->id, SegmentId(0)});
  run_for(1s);
  EXPECT_EQ(worker(1).counters.damage_found, 1u);
  EXPECT_THAT(holders(), ElementsAre(1));
  ASSERT_NE(copy(1), nullptr);
  EXPECT_EQ(copy(1)->end(), Offset(8));
}

// The copy can still be served, and there is no other to repair it from. So no alarm is raised every ten seconds.
TEST_F(RepairTest, AnOnlyCopyWhoseFileFailedIsDamagedOnlyWhenItCannotBeRead) {
  seal(1, {1});
  worker(1).scrubber.start();
  copy(1)->poison();
  run_for(61min);
  EXPECT_EQ(worker(1).counters.scrubbed_segments, 1u);
  EXPECT_EQ(worker(1).counters.damage_found, 0u);

  copy(1)->rot(6);
  worker(1).scrubber.begin_round([] {});
  run_for(61min);
  EXPECT_EQ(worker(1).counters.damage_found, 1u) << "it is checked again, and counted once";
  EXPECT_THAT(holders(), ElementsAre(1));
  EXPECT_NE(copy(1), nullptr);
}

}  // namespace
}  // namespace walrus::controller
