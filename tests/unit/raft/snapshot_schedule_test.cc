#include "raft/snapshot_schedule.h"

#include <gtest/gtest.h>

namespace walrus::raft {
namespace {

constexpr std::uint64_t kThreshold = 100;

TEST(SnapshotSchedule, WaitsForEnoughEntriesAndLongerWhenTheStateIsLarge) {
  struct Row {
    std::uint64_t applied;
    std::size_t bytes_applied;
    std::size_t snapshot_bytes;
    bool due;
  };
  for (const Row& row : {
           Row{1099, 5000, 0, false},                                        // too few entries
           Row{1100, 5000, 0, true},                                         // the threshold
           Row{1100, 5000, 5000, true},                                      // as many bytes as the state has
           Row{1100, 5000, 5001, false},                                     // a large state, small entries
           Row{1799, 5000, 5001, false}, Row{1800, 5000, 5001, true},        // eight times the threshold
           Row{1999, 5000, 128'000, false}, Row{2000, 5000, 128'000, true},  // in proportion to a still larger state
           Row{1001, limits::kSnapshotTrailingBytes, 64u << 20, true},       // few entries, but large ones
           Row{1001, (128u << 20) - 1, 1u << 30, false},
           Row{1001, 128u << 20, 1u << 30, true}  // an eighth of the state
       }) {
    SnapshotSchedule schedule(kThreshold);
    schedule.entry_applied(row.bytes_applied);
    EXPECT_EQ(schedule.is_due(row.applied, 1000, row.snapshot_bytes), row.due)
        << row.applied << " applied, " << row.bytes_applied << " of " << row.snapshot_bytes << " bytes";
  }
}

TEST(SnapshotSchedule, WaitsForAsManyEntriesAgainWhenThereWasNoSpace) {
  SnapshotSchedule schedule(kThreshold);
  ASSERT_TRUE(schedule.is_due(100, 0, 0));
  schedule.postpone(100);
  EXPECT_FALSE(schedule.is_due(199, 0, 0));
  EXPECT_TRUE(schedule.is_due(200, 0, 0));
}

TEST(SnapshotSchedule, CountsBytesFromTheLastSnapshotOn) {
  SnapshotSchedule schedule(kThreshold);
  schedule.entry_applied(limits::kSnapshotTrailingBytes);
  ASSERT_TRUE(schedule.is_due(1, 0, 0));
  schedule.snapshot_saved();
  EXPECT_FALSE(schedule.is_due(2, 1, 0));
}

}  // namespace
}  // namespace walrus::raft
