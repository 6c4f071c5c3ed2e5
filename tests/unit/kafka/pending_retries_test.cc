#include "kafka/pending_retries.h"

#include <gtest/gtest.h>

namespace walrus::kafka {
namespace {

class PendingRetriesTest : public ::testing::Test {
 protected:
  static constexpr KafkaError kGap = KafkaError::kOutOfOrderSequenceNumber;
  static constexpr KafkaError kRetry = KafkaError::kNotEnoughReplicas;

  KafkaError outcome(std::uint32_t sequence, KafkaError error) {
    return retries.on_outcome(PartitionId(1), {ProducerId(7), 0, sequence}, error, now);
  }

  PendingRetries retries;
  io::TimePoint now{};
};

TEST_F(PendingRetriesTest, FourBatchesBehindARetriableErrorAreRetriableAlsoWhenSequencesWrap) {
  for (const std::uint32_t first : {0U, kSequences - 2}) {
    EXPECT_EQ(outcome(first, KafkaError::kRequestTimedOut), KafkaError::kRequestTimedOut);
    for (std::uint32_t i = 1; i <= 4; ++i) EXPECT_EQ(outcome(sequence_after(first, i), kGap), kRetry);
    EXPECT_EQ(outcome(sequence_after(first, 5), kGap), kGap);
  }
}

TEST_F(PendingRetriesTest, OnlyTheFailedBatchClosesTheGap) {
  outcome(5, kRetry);
  EXPECT_EQ(outcome(4, KafkaError::kNone), KafkaError::kNone);
  EXPECT_EQ(outcome(6, kGap), kRetry);
  EXPECT_EQ(outcome(5, KafkaError::kNone), KafkaError::kNone);
  EXPECT_EQ(outcome(9, kGap), kGap);
}

TEST_F(PendingRetriesTest, AGapThatNoRetryExplainsIsReported) {
  outcome(5, KafkaError::kMessageTooLarge);
  EXPECT_EQ(outcome(6, kGap), kGap);
  outcome(5, kRetry);
  EXPECT_EQ(retries.on_outcome(PartitionId(2), {ProducerId(7), 0, 6}, kGap, now), kGap);
  EXPECT_EQ(retries.on_outcome(PartitionId(1), {ProducerId(8), 0, 6}, kGap, now), kGap);
  EXPECT_EQ(retries.on_outcome(PartitionId(1), {ProducerId(7), 1, 6}, kGap, now), kGap);
  EXPECT_EQ(outcome(4, kGap), kGap);
  EXPECT_EQ(outcome(5, kGap), kGap);
}

TEST_F(PendingRetriesTest, AnOldErrorIsForgotten) {
  outcome(5, kRetry);
  now += std::chrono::minutes(5);
  EXPECT_EQ(outcome(6, kGap), kGap);
}

}  // namespace
}  // namespace walrus::kafka
