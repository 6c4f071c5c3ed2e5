#include "broker/leader_errors.h"

#include <gtest/gtest.h>

namespace walrus::broker {
namespace {

TEST(LeaderErrors, ARequestThatMayHaveBeenExecutedIsRepeatedOnlyIfThatIsHarmless) {
  EXPECT_TRUE(may_retry(Retry::kAnyRequest, ErrorCode::kNotLeader));
  EXPECT_FALSE(may_retry(Retry::kAnyRequest, ErrorCode::kOutcomeUnknown));
  EXPECT_FALSE(may_retry(Retry::kAnyRequest, ErrorCode::kTimedOut));
  EXPECT_TRUE(may_retry(Retry::kIdempotentRequest, ErrorCode::kOutcomeUnknown));
}

TEST(LeaderErrors, NobodyRetriesWhatAnotherAttemptCannotChange) {
  for (const ErrorCode code :
       {ErrorCode::kTopicNotFound, ErrorCode::kOffsetOutOfRange, ErrorCode::kCorrupt, ErrorCode::kNotAllowed}) {
    EXPECT_FALSE(may_retry(Retry::kByClient, code));
  }
}

}  // namespace
}  // namespace walrus::broker
