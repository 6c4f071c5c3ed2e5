// What Kafka's consumers are told about the records that they have read.
#include "metadata/state/partitions/leader_epochs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <random>
#include <vector>

#include "metadata/state/feature_level.h"
#include "tests/fakes/test_seed.h"
#include "tests/unit/metadata/segments_fixture.h"

namespace walrus::metadata {
namespace {

class LeaderEpochs : public SegmentsFixture {
 protected:
  std::uint64_t leader() { return topic()->last().leader.value(); }
  void roll_at(std::uint64_t end) { ASSERT_TRUE(roll(end, {leader()}, {})); }
  void begin_failover() { ASSERT_TRUE(begin_seal(topic()->last().epoch, leader())); }
  void end_failover(std::uint64_t end, bool may_lose) {
    Command command;
    auto& complete = *command.mutable_complete_seal_and_open();
    complete.set_topic_id(topic()->id.value());
    complete.set_segment_id(topic()->last().id.value());
    complete.set_seal_epoch(topic()->last().seal_epoch.value());
    complete.set_end(end);
    complete.add_holders(leader());
    complete.set_weaker_fsync(may_lose);
    ASSERT_TRUE(apply(command));
  }
  void fail_over(std::uint64_t end, bool may_lose) {
    begin_failover();
    end_failover(end, may_lose);
  }
  void trim(std::uint64_t before) {
    Command command;
    command.mutable_trim_topic()->set_topic_id(topic()->id.value());
    command.mutable_trim_topic()->set_before(before);
    ASSERT_TRUE(apply(command));
  }
  Result<Offset> end_of(std::uint64_t epoch) { return epoch_end(*state_.view(), *topic(), SegmentId(epoch)); }
  std::uint64_t epoch_at(std::uint64_t offset) {
    return topic()->leader_epoch(*topic()->segment_at(Offset(offset))).value();
  }
};

TEST_F(LeaderEpochs, OfAnIntactLogHaveNoEnd) {
  upgrade_to(kKnownLevel);
  create(3);
  roll_at(10);
  fail_over(20, false);
  trim(10);
  for (std::uint64_t epoch = 0; epoch <= 2; ++epoch) EXPECT_EQ(end_of(epoch), kNoEpochEnd);
  EXPECT_EQ(end_of(3).error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(topic()->first_intact_epoch(), SegmentId(0));
}

TEST_F(LeaderEpochs, OfADeletedTopicEndWhereItsSuccessorBegins) {
  upgrade_to(kKnownLevel);
  const auto create_again = [this] {
    Command command;
    command.mutable_delete_topic()->set_topic_id(topic()->id.value());
    ASSERT_TRUE(apply(command));
    ASSERT_TRUE(state_.restore(state_.snapshot()));
    create(3);
  };
  create(3);
  create_again();
  EXPECT_EQ(epoch_at(0), 0U);
  roll_at(10);
  create_again();
  create_again();
  EXPECT_EQ(epoch_at(0), 3U);
  for (std::uint64_t epoch = 0; epoch < 3; ++epoch) EXPECT_EQ(end_of(epoch), Offset(0));
  EXPECT_EQ(end_of(3), kNoEpochEnd);
}

TEST_F(LeaderEpochs, EndAtTheNextTruncation) {
  upgrade_to(kKnownLevel);
  create(3);
  roll_at(10);
  fail_over(15, true);
  roll_at(30);
  fail_over(32, true);
  roll_at(50);
  const std::vector<Offset> ends{Offset(15), Offset(15), Offset(32), Offset(32), kNoEpochEnd, kNoEpochEnd};
  for (std::uint64_t epoch = 0; epoch < ends.size(); ++epoch) EXPECT_EQ(end_of(epoch), ends[epoch]) << epoch;
  EXPECT_EQ(epoch_at(0), 4U) << "whoever reads it now has read nothing that was lost";
  EXPECT_EQ(epoch_at(50), 5U);
  trim(30);
  EXPECT_EQ(end_of(1), Offset(30)) << "not before the first record that is kept";
}

TEST_F(LeaderEpochs, HaveNoAnswerWhileTheEndIsBeingFound) {
  upgrade_to(kKnownLevel);
  create(3);
  begin_failover();
  EXPECT_EQ(end_of(0).error().code, ErrorCode::kUnavailable);
}

TEST_F(LeaderEpochs, OfAnOlderVersionEndWithTheirSegments) {
  create(3);
  roll_at(10);
  fail_over(15, true);
  EXPECT_TRUE(topic()->truncations.empty()) << "older programs would have another state";
  for (const bool raised : {false, true}) {
    if (raised) upgrade_to(kKnownLevel);
    EXPECT_EQ(end_of(0), Offset(10));
    EXPECT_EQ(end_of(1), Offset(15));
    EXPECT_EQ(end_of(2), kNoEpochEnd);
  }
  roll_at(20);
  EXPECT_EQ(end_of(epoch_at(0)), kNoEpochEnd);
}

TEST_F(LeaderEpochs, OfALostStateEndWhereTheOpenSegmentIsSealed) {
  upgrade_to(kKnownLevel);
  create(3);
  fail_over(5, true);
  Snapshot snapshot;
  snapshot.ParseFromString(state_.snapshot());
  end_all_epochs(*snapshot.mutable_topics(0), kNoEpochEnd, 0);
  ASSERT_TRUE(state_.restore(snapshot.SerializeAsString()));
  fail_over(12, false);
  roll_at(20);
  EXPECT_EQ(end_of(1), Offset(12));
  EXPECT_EQ(end_of(500), Offset(12)) << "an epoch that this state has never heard of";
  EXPECT_GT(epoch_at(0), 500U);
  EXPECT_EQ(end_of(epoch_at(0)), kNoEpochEnd);
}

/// Consumers read at random moments, and validate after each change, however many truncations the partition forgets.
TEST_F(LeaderEpochs, TellAConsumerOfATruncationExactlyIfItHasReadPastOne) {
  struct Consumer {
    std::uint64_t position, epoch;
    std::optional<std::uint64_t> lost_from = {};
    bool outlived_truncation = false;
  };
  std::mt19937_64 random(test_seed());
  upgrade_to(kKnownLevel);
  create(3);
  std::vector<Consumer> consumers;
  for (int step = 0; step < 200; ++step) {
    const std::uint64_t base = topic()->last().base.value();
    std::uint64_t end = base + 1 + random() % 9;
    for (const std::uint64_t read : {random() % end, end - 1}) consumers.push_back({read + 1, epoch_at(read)});
    if (random() % 4 == 0) {
      end = base + random() % (end - base + 1);
      fail_over(end, true);
      for (Consumer& consumer : consumers) {
        if (!consumer.outlived_truncation && consumer.position > end) consumer.lost_from = end;
        consumer.outlived_truncation = true;
      }
    } else {
      random() % 2 == 0 ? roll_at(end) : fail_over(end, false);
    }
    ASSERT_TRUE(state_.restore(state_.snapshot()));
    for (const Consumer& consumer : consumers) {
      const std::uint64_t told = end_of(consumer.epoch).value().value();
      ASSERT_EQ(std::min(told, consumer.position), consumer.lost_from.value_or(consumer.position));
      ASSERT_EQ(Offset(told) == kNoEpochEnd, !consumer.outlived_truncation);
      ASSERT_EQ(SegmentId(consumer.epoch) < topic()->first_intact_epoch(), consumer.outlived_truncation);
    }
  }
  EXPECT_EQ(topic()->truncations.size(), 16U);
}

}  // namespace
}  // namespace walrus::metadata
