#include "leader/roll_backoff.h"

#include <gtest/gtest.h>

#include "io/sim/sim_loop.h"

namespace walrus::leader {
namespace {

using namespace std::chrono_literals;

class RollBackoffTest : public testing::Test {
 protected:
  /// How many segments end within `time`, if each fails at once.
  int ends_within(io::Duration time, bool has_records = false) {
    int ends = 0;
    for (; time > 0s; time -= 50ms, world_.run_for(50ms)) {
      if (backoff_.allows_end(PartitionId(1), Epoch(epoch_), has_records)) ++ends, ++epoch_;
    }
    return ends;
  }

  io::SimWorld world_{1};
  RollBackoff backoff_{world_.make_loop("shard")};
  std::uint64_t epoch_ = 1;
};

TEST_F(RollBackoffTest, AFailureThatStaysEndsOneEmptySegmentAMinute) {
  EXPECT_EQ(ends_within(50ms), 1);
  EXPECT_LE(ends_within(2min), 9);
  EXPECT_NEAR(ends_within(10min), 10, 1);
  EXPECT_TRUE(backoff_.allows_end(PartitionId(2), Epoch(1), false));
}

TEST_F(RollBackoffTest, ASegmentWithRecordsEndsAtOnceAndResetsTheWait) {
  ends_within(5min);
  EXPECT_EQ(ends_within(50ms, true), 1);
  EXPECT_GE(ends_within(1s), 2);
}

}  // namespace
}  // namespace walrus::leader
