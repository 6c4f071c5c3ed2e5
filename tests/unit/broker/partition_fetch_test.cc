#include "broker/partition_fetch.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <utility>

#include "storage/record_batch.h"

namespace walrus::broker {
namespace {

/// A partition with a sealed segment up to offset 2, and an open one. Each batch has one record.
class PartitionFetchTest : public testing::Test {
 protected:
  static leader::TailRead batches(std::uint64_t first, std::uint64_t count, std::uint64_t end) {
    leader::TailRead read{.batches = {}, .end = Offset(end)};
    for (std::uint64_t offset = first; offset < first + count; ++offset) {
      storage::BatchBuilder builder;
      builder.add("value", 1);
      read.batches.emplace_back(builder.finish(Offset(offset)));
    }
    return read;
  }
  PartitionFetch::Added add(const metadata::SegmentInfo& segment, Result<leader::TailRead> read) {
    return fetch_.add(read, partition_, segment, Isolation::kReadUncommitted, part_);
  }
  static metadata::SegmentInfo segment(metadata::SegmentState state) {
    metadata::SegmentInfo info;
    info.end = Offset(2);
    info.state = state;
    return info;
  }

  const metadata::PartitionInfo partition_;
  const metadata::SegmentInfo sealed_ = segment(metadata::SegmentState::kSealed);
  const metadata::SegmentInfo open_ = segment(metadata::SegmentState::kOpen);
  PartitionFetch fetch_{{.partition = "logs", .from = Offset(0), .max_bytes = 10'000}};
  Result<PartitionFetch::Part> part_ = PartitionFetch::Part{};
};

TEST_F(PartitionFetchTest, ContinuesFromASealedSegmentIntoTheOpenOne) {
  EXPECT_TRUE(add(sealed_, batches(0, 2, 2)).has_more);
  EXPECT_FALSE(fetch_.has_caught_up(Isolation::kReadUncommitted));
  EXPECT_FALSE(add(open_, batches(2, 1, 3)).has_more);
  EXPECT_TRUE(fetch_.has_caught_up(Isolation::kReadUncommitted));
  EXPECT_EQ(fetch_.complete(Isolation::kReadUncommitted, part_), 0U);
  EXPECT_EQ(part_->batches.size(), 3U);
  EXPECT_EQ(part_->epochs.size(), 3U);
  EXPECT_EQ(part_->end, Offset(3));
  EXPECT_TRUE(fetch_.end_pass());
}

TEST_F(PartitionFetchTest, ContinuesAShortReadWhileAnotherBatchFits) {
  fetch_.max_bytes = total_size(batches(0, 4, 9).batches) - 1;
  EXPECT_TRUE(add(open_, batches(0, 2, 9)).has_more);
  EXPECT_FALSE(add(open_, batches(2, 1, 9)).has_more);
}

TEST_F(PartitionFetchTest, KeepsTheLastBatchBackWhileTheEndIsUnknown) {
  add(sealed_, batches(0, 2, 2));
  EXPECT_GT(fetch_.complete(Isolation::kReadUncommitted, part_), 0U);
  EXPECT_EQ(part_->batches.size(), 1U);
  EXPECT_EQ(fetch_.from, Offset(1));
}

TEST_F(PartitionFetchTest, AnErrorAfterRecordsLeavesThemInTheResult) {
  add(sealed_, batches(0, 2, 2));
  add(open_, fail(ErrorCode::kCorrupt));
  EXPECT_TRUE(fetch_.failed);
  EXPECT_EQ(part_->batches.size(), 2U);
}

TEST_F(PartitionFetchTest, AnErrorThatMayPassSendsTheClientToTheLeaderAgain) {
  add(open_, fail(ErrorCode::kTimedOut));
  EXPECT_FALSE(fetch_.failed);
  EXPECT_EQ(part_.error().code, ErrorCode::kNotLeader);
  add(open_, batches(0, 1, 1));
  EXPECT_EQ(part_->batches.size(), 1U);
  EXPECT_EQ(fetch_.failures, 0U);
}

TEST_F(PartitionFetchTest, NoRecordsBeforeTheEndAreNotTakenForTheEnd) {
  add(open_, batches(0, 0, 5));
  EXPECT_EQ(part_.error().code, ErrorCode::kNotLeader);
}

TEST_F(PartitionFetchTest, APositionPastTheEndIsOutOfRange) {
  fetch_.from = Offset(6);
  add(open_, batches(0, 0, 5));
  EXPECT_TRUE(fetch_.failed);
  EXPECT_EQ(part_.error().code, ErrorCode::kOffsetOutOfRange);
}

}  // namespace
}  // namespace walrus::broker
