#include "controller/failover_rules.h"

#include <gtest/gtest.h>

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;
using metadata::SegmentState;

metadata::SegmentInfo third_segment(SegmentState state) {
  metadata::SegmentInfo segment;
  segment.id = SegmentId(3);
  segment.state = state;
  return segment;
}

TEST(FailoverRules, HandASegmentOverWhenThisNodeCannotFindItsEnd) {
  struct Row {
    ErrorCode failure;
    std::uint64_t attempts;
    unsigned hand_overs;
    bool hands_over;
  };
  for (const Row& row : {
           Row{ErrorCode::kPoisoned, 1, 0, true},  // the recoverer's own replica is unusable
           Row{ErrorCode::kPoisoned, 1, 9, true},
           Row{ErrorCode::kFenced, 1, 0, false},  // another recoverer is at work
           Row{ErrorCode::kFenced, 100, 0, false},
           Row{ErrorCode::kTimedOut, 1, 0, false},  // too few replicas have answered
           Row{ErrorCode::kTimedOut, 2, 0, true},
           Row{ErrorCode::kTimedOut, 3, 1, false},  // more attempts after each futile hand-over …
           Row{ErrorCode::kTimedOut, 4, 1, true},
           Row{ErrorCode::kTimedOut, 7, 2, false},
           Row{ErrorCode::kTimedOut, 8, 2, true},
           Row{ErrorCode::kTimedOut, 8, 1000, true},  // … up to a bound
           Row{ErrorCode::kDiskFull, 1, 0, false},
           Row{ErrorCode::kDiskFull, 2, 0, true},
       }) {
    EXPECT_EQ(should_hand_over(row.failure, row.attempts, row.hand_overs), row.hands_over)
        << error_text(row.failure) << " after " << row.attempts << " attempts and " << row.hand_overs << " hand-overs";
  }
}

TEST(FailoverRules, WaitLongerAfterEachFailureUpToABound) {
  EXPECT_EQ(retry_delay(1), 50ms);
  EXPECT_EQ(retry_delay(2), 100ms);
  EXPECT_EQ(retry_delay(20), 1s);
  EXPECT_EQ(retry_delay(1'000'000), 1s);
  EXPECT_EQ(hand_over_delay(0), 100ms);
  EXPECT_EQ(hand_over_delay(1), 200ms);
  EXPECT_EQ(hand_over_delay(2), 400ms);
  EXPECT_EQ(hand_over_delay(100), 400ms);
}

TEST(FailoverRules, CutReplicasOfSegmentsThatWereSealedMeanwhile) {
  const metadata::SegmentInfo open = third_segment(SegmentState::kOpen);
  const metadata::SegmentInfo sealing = third_segment(SegmentState::kSealing);
  const metadata::SegmentInfo sealed = third_segment(SegmentState::kSealed);
  struct Row {
    const metadata::SegmentInfo* earlier;
    std::uint64_t newest;
    bool cut_begun;
    bool needed;
  };
  for (const Row& row : {
           Row{&open, 4, false, true},  // sealed since the view before
           Row{&sealing, 9, true, true},
           Row{&sealed, 4, false, false},  // only its holders have changed
           Row{nullptr, 4, true, true},    // the newest cut may have been interrupted
           Row{nullptr, 5, true, true},
           Row{nullptr, 6, true, false},  // an older one was finished
           Row{nullptr, 6, false, true},  // this node was away when it was sealed
       }) {
    EXPECT_EQ(needs_cut(sealed, row.earlier, SegmentId(row.newest), row.cut_begun), row.needed)
        << "newest segment " << row.newest << ", cut begun " << row.cut_begun;
  }
}

}  // namespace
}  // namespace walrus::controller
