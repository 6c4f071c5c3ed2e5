#include "kafka_protocol/errors.h"

#include <gtest/gtest.h>

namespace walrus::kafka {
namespace {

TEST(KafkaErrors, StandForEachOfOurs) {
#define WALRUS_HAS_KAFKA_ERROR(name, number, text)                      \
  EXPECT_NE(write_error(ErrorCode::name), KafkaError::kNone) << (text); \
  EXPECT_NE(read_error(ErrorCode::name), KafkaError::kNone) << (text);
  WALRUS_ERRORS(WALRUS_HAS_KAFKA_ERROR)
#undef WALRUS_HAS_KAFKA_ERROR
}

TEST(KafkaErrors, TellAnUnknownOutcomeFromARecordThatWasNotWritten) {
  EXPECT_EQ(write_error(ErrorCode::kOutcomeUnknown), KafkaError::kRequestTimedOut);
  EXPECT_EQ(write_error(ErrorCode::kUnavailable), KafkaError::kNotEnoughReplicas);
}

TEST(KafkaErrors, LetConsumersTryAgain) {
  EXPECT_EQ(read_error(ErrorCode::kUnavailable), KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(read_error(ErrorCode::kOffsetOutOfRange), KafkaError::kOffsetOutOfRange);
}

}  // namespace
}  // namespace walrus::kafka
