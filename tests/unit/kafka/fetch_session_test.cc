#include "kafka/fetch_session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "io/random.h"
#include "kafka/handlers/joint_response.h"
#include "tests/fakes/test_seed.h"

namespace walrus::kafka {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

FetchRequest request_of(std::int32_t epoch, std::int32_t partitions) {
  FetchRequest request{.session = epoch == 0 ? 0 : 7, .session_epoch = epoch, .topics = {{.name = "logs"}}};
  for (std::int32_t index = 0; index < partitions; ++index) request.topics[0].partitions.push_back({.index = index});
  return request;
}

/// Stands in for the handler and the watches.
class FetchSessionTest : public testing::Test {
 protected:
  /// Returns the indexes of the partitions that are to be read.
  std::vector<std::int32_t> begin(const FetchRequest& request) {
    EXPECT_EQ(session_.begin(request, false, 7, in_shard_), KafkaError::kNone);
    return due();
  }
  std::vector<std::int32_t> due() {
    response_ = outline_response<FetchResponse>(FetchRequest{.topics = session_.due_topics()});
    std::vector<std::int32_t> indexes;
    for (auto& topic : response_.topics) {
      for (auto& partition : topic.partitions) {
        indexes.push_back(partition.index);
        partition.high_watermark = 0;
      }
    }
    return indexes;
  }
  void end(bool caught_up) {
    std::vector<metadata::PartitionPtr> partitions;
    for (const auto& topic : response_.topics) {
      for (const auto& partition : topic.partitions) {
        const metadata::PartitionInfo info{.index = static_cast<std::uint32_t>(partition.index)};
        partitions.push_back(caught_up ? std::make_shared<const metadata::PartitionInfo>(info) : nullptr);
      }
    }
    session_.end(response_, partitions, [this](const metadata::PartitionPtr& partition, Offset, io::Task moved) {
      auto watch = std::make_shared<io::Task>(std::move(moved));
      watches_[partition->index] = watch;
      return watch;
    });
  }
  void move(std::uint32_t index) { (*watches_.at(index).lock())(); }

  const std::shared_ptr<SessionPartitions> in_shard_ = std::make_shared<SessionPartitions>(100'000);
  FetchSession session_;
  FetchResponse response_;
  std::map<std::uint32_t, std::weak_ptr<io::Task>> watches_;
};

TEST_F(FetchSessionTest, LetsEachPartitionComeFirstInTurn) {
  std::vector<std::int32_t> served;
  for (std::int32_t epoch = 0; epoch < 4; ++epoch) {
    served.push_back(begin(request_of(epoch, epoch == 0 ? 3 : 0)).at(0));
    response_.topics[0].partitions[0].records.batches = {SharedBytes::copy_of("fills the response")};
    end(false);
    EXPECT_EQ(response_.topics[0].partitions.size(), epoch == 0 ? 3U : 1U) << "the others have no news";
  }
  EXPECT_EQ(served, (std::vector{0, 1, 2, 0}));
}

TEST_F(FetchSessionTest, ReadsOnlyThePartitionsThatHaveMoved) {
  EXPECT_THAT(begin(request_of(0, 4)), ElementsAre(0, 1, 2, 3));
  end(true);
  move(2);
  EXPECT_THAT(begin(request_of(1, 0)), ElementsAre(2));
  int woken = 0;
  session_.when_more_due([&] { ++woken; });
  move(3);
  move(0);
  EXPECT_EQ(woken, 1);
  EXPECT_THAT(due(), ElementsAre(2, 3, 0));
  end(true);
  EXPECT_THAT(begin(request_of(2, 0)), IsEmpty());
}

TEST_F(FetchSessionTest, SendsRecordsAgainUntilTheClientHasMovedPastThem) {
  begin(request_of(0, 1));
  response_.topics[0].partitions[0].high_watermark = 5;
  end(true);
  EXPECT_THAT(begin(request_of(1, 0)), ElementsAre(0));
  response_.topics[0].partitions[0].high_watermark = 5;
  end(true);
  FetchRequest moved_on = request_of(2, 1);
  moved_on.topics[0].partitions[0].offset = 5;
  EXPECT_THAT(begin(moved_on), IsEmpty());
  end(true);
  EXPECT_THAT(begin(request_of(3, 1)), ElementsAre(0)) << "after a seek";
}

TEST_F(FetchSessionTest, ReadsAnIdlePartitionWithAnotherEpochAndDropsTheWatchOfAForgottenOne) {
  begin(request_of(0, 3));
  end(true);
  EXPECT_THAT(begin(request_of(1, 0)), IsEmpty());
  end(true);
  FetchRequest request = request_of(2, 1);
  request.topics[0].partitions[0].leader_epoch = 4;
  request.forgotten = {{.name = "logs", .partitions = {2}}};
  EXPECT_THAT(begin(request), ElementsAre(0));
  EXPECT_TRUE(watches_.at(2).expired());
  EXPECT_EQ(in_shard_->count, 2U);
}

TEST_F(FetchSessionTest, ReadsIdlePartitionsNowAndThen) {
  const io::TimePoint start;
  begin(request_of(0, 2));
  session_.check_idle(start);
  end(true);
  begin(request_of(1, 0));
  session_.check_idle(start + kIdlePartitionCheck / 2);
  EXPECT_THAT(due(), IsEmpty());
  session_.check_idle(start + kIdlePartitionCheck);
  EXPECT_THAT(due(), ElementsAre(0, 1));
}

TEST_F(FetchSessionTest, IsNotBegunWithoutRoomAndGivesItsRoomBack) {
  in_shard_->count = in_shard_->max - 3;
  {
    FetchSession early;
    EXPECT_EQ(early.begin(request_of(0, 2), false, 7, in_shard_), KafkaError::kNone);
    EXPECT_TRUE(early.has_request());
    EXPECT_EQ(session_.begin(request_of(0, 2), false, 7, in_shard_), KafkaError::kNone);
    EXPECT_FALSE(session_.has_request());
  }
  EXPECT_EQ(in_shard_->count, in_shard_->max - 3);
  EXPECT_THAT(begin(request_of(0, 2)), ElementsAre(0, 1));
  end(false);
  EXPECT_EQ(response_.session, 7);
}

constexpr auto kMany = static_cast<std::int32_t>(kMinImplicitPartitions);

FetchRequest request_without_session(std::int32_t partitions = kMany) {
  FetchRequest request = request_of(-1, partitions);
  request.session = 0;
  return request;
}

TEST_F(FetchSessionTest, ReadsOnlyWhatHasMovedForAClientWithoutSessionsButListsAll) {
  FetchRequest request = request_without_session();
  EXPECT_EQ(std::ssize(begin(request)), kMany);
  end(true);
  move(2);
  move(7);
  std::ranges::rotate(request.topics[0].partitions, request.topics[0].partitions.begin() + 5);
  EXPECT_THAT(begin(request), ElementsAre(7, 2)) << "in the order of the request";
  response_.topics[0].partitions[1].high_watermark = 9;
  end(true);
  EXPECT_EQ(response_.session, 0);
  ASSERT_EQ(std::ssize(response_.topics.at(0).partitions), kMany);
  for (std::int32_t position = 0; const auto& partition : response_.topics[0].partitions) {
    EXPECT_EQ(partition.index, (5 + position++) % kMany);
    EXPECT_EQ(partition.high_watermark, partition.index == 2 ? 9 : 0);
  }
}

TEST_F(FetchSessionTest, KeepsNoImplicitSessionForFewPartitionsForRepeatedOnesOrInTheRoomOfOthers) {
  const auto is_kept = [this](const FetchRequest& request) {
    EXPECT_EQ(session_.begin(request, false, 7, in_shard_), KafkaError::kNone);
    EXPECT_EQ(session_.size(), session_.has_request() ? kMinImplicitPartitions : 0);
    return session_.has_request();
  };
  FetchRequest repeated = request_without_session();
  repeated.topics[0].partitions.back().index = 0;
  EXPECT_TRUE(is_kept(request_without_session()));
  EXPECT_FALSE(is_kept(request_without_session(kMany - 1)));
  EXPECT_FALSE(is_kept(repeated));
  EXPECT_EQ(in_shard_->count, 0U);
  session_.note_busy(1);
  EXPECT_FALSE(is_kept(request_without_session()));
  session_.note_busy(0);
  in_shard_->count = in_shard_->max / 2;
  EXPECT_FALSE(is_kept(request_without_session()));
}

TEST_F(FetchSessionTest, AnImplicitSessionReadsEveryPartitionThatCouldHaveNewsAtRandom) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE(seed);
  io::Random random(seed);
  std::set<std::int32_t> quiet;  // read to the end by the last request, and not moved since
  for (int round = 0; round < 500; ++round) {
    FetchRequest request = request_without_session(2 * kMany);
    auto& asked = request.topics[0].partitions;
    for (int swaps = 0; swaps < 3; ++swaps) std::swap(asked[random.below(asked.size())], asked.back());
    asked.resize(asked.size() - random.below(4));
    asked[random.below(asked.size())].offset = random.below(2) == 0 ? 0 : 1;
    std::vector<std::int32_t> expected;
    for (const auto& partition : asked) {
      if (!quiet.contains(partition.index) || partition.offset != 0) expected.push_back(partition.index);
    }
    ASSERT_EQ(begin(request), expected);
    end(true);
    ASSERT_TRUE(std::ranges::equal(response_.topics.at(0).partitions, asked, {}, &FetchResponse::Partition::index,
                                   &FetchRequest::Partition::index));
    ASSERT_EQ(in_shard_->count, asked.size());
    quiet.clear();
    for (const auto& partition : asked) quiet.insert(partition.index);
    const std::int32_t moved = asked[random.below(asked.size())].index;
    move(static_cast<std::uint32_t>(moved));
    quiet.erase(moved);
  }
}

}  // namespace
}  // namespace walrus::kafka
