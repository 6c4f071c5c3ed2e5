#include "kafka/unwritten_batches.h"

#include <gtest/gtest.h>

#include "base/limits.h"

namespace walrus::kafka {
namespace {

class UnwrittenBatchesTest : public ::testing::Test {
 protected:
  static constexpr KafkaError kGap = KafkaError::kOutOfOrderSequenceNumber;
  static constexpr KafkaError kRetry = KafkaError::kNotEnoughReplicas;

  UnwrittenBatches::Batch batch(std::uint32_t sequence) const { return {1, 0, {ProducerId(7), 0, sequence}, records}; }
  bool arrive(std::uint32_t sequence) { return unwritten.on_arrival(batch(sequence), now); }
  KafkaError end(std::uint32_t sequence, KafkaError error) { return unwritten.on_outcome(batch(sequence), error, now); }
  KafkaError send(std::uint32_t sequence, KafkaError error) {
    arrive(sequence);
    return end(sequence, error);
  }

  UnwrittenBatches unwritten;
  std::uint32_t records = 1;
  io::TimePoint now{};
};

TEST_F(UnwrittenBatchesTest, FourBatchesBehindARetriableErrorAreRetriableAlsoWhenSequencesWrap) {
  for (const std::uint32_t first : {0U, kSequences - 2}) {
    EXPECT_EQ(send(first, KafkaError::kRequestTimedOut), KafkaError::kRequestTimedOut);
    for (std::uint32_t i = 1; i <= 4; ++i) EXPECT_EQ(send(sequence_after(first, i), kGap), kRetry);
    EXPECT_EQ(send(sequence_after(first, 5), kGap), kGap);
    EXPECT_TRUE(arrive(sequence_after(first, 6))) << "but none overtakes";
  }
}

TEST_F(UnwrittenBatchesTest, OnlyTheFailedBatchClosesTheGap) {
  EXPECT_FALSE(arrive(4));
  send(5, kRetry);
  EXPECT_EQ(end(4, KafkaError::kNone), KafkaError::kNone);
  EXPECT_EQ(send(6, kGap), kRetry);
  EXPECT_EQ(send(5, KafkaError::kNone), KafkaError::kNone);
  EXPECT_EQ(send(9, kGap), kGap);
}

TEST_F(UnwrittenBatchesTest, ABatchBehindOneThatStillWaitsIsRetriable) {
  arrive(5);
  EXPECT_TRUE(arrive(6));
  EXPECT_EQ(end(6, kGap), kRetry);
}

TEST_F(UnwrittenBatchesTest, AGapThatNoRetryExplainsIsReported) {
  send(5, KafkaError::kMessageTooLarge);
  EXPECT_FALSE(arrive(6));
  EXPECT_EQ(end(6, kGap), kGap);
  send(5, kRetry);
  EXPECT_FALSE(unwritten.on_arrival({2, 0, {ProducerId(7), 0, 6}, 1}, now));
  EXPECT_FALSE(unwritten.on_arrival({1, 1, {ProducerId(7), 0, 6}, 1}, now));
  EXPECT_FALSE(unwritten.on_arrival({1, 0, {ProducerId(8), 0, 6}, 1}, now));
  EXPECT_FALSE(unwritten.on_arrival({1, 0, {ProducerId(7), 1, 6}, 1}, now));
  EXPECT_EQ(send(4, kGap), kGap);
  EXPECT_EQ(send(5, kGap), kGap);
}

TEST_F(UnwrittenBatchesTest, ABatchThatMayBeSplitIsNotOvertaken) {
  records = 2;
  send(0, KafkaError::kMessageTooLarge);
  EXPECT_TRUE(arrive(2));
  EXPECT_EQ(end(2, kGap), kGap);
}

TEST_F(UnwrittenBatchesTest, AnOldErrorIsForgotten) {
  send(5, kRetry);
  now += limits::kMaxProduceWait;
  EXPECT_EQ(send(6, kGap), kGap);
}

TEST_F(UnwrittenBatchesTest, HaveALimit) {
  std::uint64_t topics = 0;
  for (; unwritten.make_room(now); ++topics) {
    ASSERT_LT(topics, 2 * limits::kMaxClusterPartitions);
    unwritten.on_arrival({topics, 0, {}, 1}, now);
  }
  EXPECT_GT(topics, limits::kMaxClusterPartitions);
  EXPECT_TRUE(unwritten.make_room(now + limits::kMaxProduceWait));
}

}  // namespace
}  // namespace walrus::kafka
