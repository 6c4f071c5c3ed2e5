#include "cursors/share_leases.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "metadata/state/cursors/queue_message.h"
#include "storage/record_batch.h"
#include "tests/fakes/test_seed.h"

namespace walrus::cursors {
namespace {

class ShareLeases : public testing::Test {
 protected:
  using Ranges = std::vector<AcquiredRange>;
  using enum Acknowledgement::Type;

  /// 'x' is a record, '.' an offset without one.
  void add_batch(std::string_view offsets) {
    storage::BatchBuilder builder;
    for (const char offset : offsets) offset == 'x' ? builder.add("v", 1) : builder.leave_out(1);
    log_.push_back(builder.finish_shared(std::exchange(end_, end_ + offsets.size())));
  }
  Ranges acquire(std::uint64_t member, std::uint32_t records, bool whole_batches = false,
                 std::uint32_t bytes = 1 << 20) {
    GroupResponse response{.end = end_};
    EXPECT_TRUE(acquire_records(queue_, log_, {{member, 1}, records, bytes, whole_batches}, now_ms_, response));
    return response.acquired;
  }
  bool acknowledge(std::uint64_t member, Offset first, Offset last, Acknowledgement::Type type) {
    return apply_acknowledgements(queue_, {.holder = {member, 2}, .acknowledgements = {{first, last, type}}}, now_ms_)
        .has_value();
  }
  void hand_over() {
    metadata::QueueInfo state = queue_.state();
    state.leases = queue_.leases(now_ms_);
    state.handed_over_ms = now_ms_;
    queue_ = WorkQueue(metadata::queue_from(metadata::to_message(state), queue_.offset()).value(), queue_.offset());
  }

  storage::Batches log_;
  Offset end_;
  WorkQueue queue_{{.settings = {.lease_ms = 100}}, Offset(0)};
  std::int64_t now_ms_ = 0;
};

TEST_F(ShareLeases, SpanOffsetsWithoutARecordAndKeepTheirBounds) {
  for (const char* batch : {"x.x", "..", "xxx", "x", "x"}) add_batch(batch);
  EXPECT_EQ(acquire(1, 3), (Ranges{{Offset(0), Offset(0), 1}, {Offset(2), Offset(2), 1}, {Offset(5), Offset(5), 1}}));
  EXPECT_EQ(acquire(2, 1, true), (Ranges{{Offset(6), Offset(7), 1}}));
  EXPECT_EQ(acquire(2, 9, true, 1), (Ranges{{Offset(8), Offset(8), 1}}));
}

TEST_F(ShareLeases, AreAcknowledgedAllOrNotAtAllAndReleasedBySession) {
  add_batch("xxx");
  acquire(1, 2);
  acquire(2, 1);
  EXPECT_FALSE(acknowledge(1, Offset(0), Offset(2), kAccept));
  EXPECT_FALSE(acknowledge(1, Offset(0), Offset(INT64_MAX), kRelease));
  EXPECT_FALSE(queue_.release({.member = 1, .session = 2}, 0));
  EXPECT_EQ(queue_.on_lease(), 3U);
  EXPECT_TRUE(acknowledge(1, Offset(0), Offset(0), kReject));
  hand_over();
  EXPECT_EQ(queue_.dead().size(), 1U);
  EXPECT_TRUE(queue_.release({.member = 1, .session = 1}, 0));
  EXPECT_EQ(acquire(2, 9), (Ranges{{Offset(1), Offset(1), 2}}));
}

TEST_F(ShareLeases, ShrinkAsAttemptsRiseAlsoWithoutALimit) {
  add_batch(std::string(300, 'x'));
  std::vector<std::uint64_t> sizes;
  for (int attempt = 1; attempt <= 9; ++attempt) {
    const AcquiredRange range = acquire(1, 1, true).at(0);
    sizes.push_back(range.last - range.first + 1);
    ASSERT_TRUE(acknowledge(1, range.first, range.last, kRelease));
  }
  EXPECT_EQ(sizes, (std::vector<std::uint64_t>{300, 300, 300, 256, 64, 16, 4, 1, 1}));
}

TEST_F(ShareLeases, GiveUpOnlyTheRecordsThatMakeTheirWorkerFail) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 200; ++round) {
    const auto limit = static_cast<std::uint32_t>(2 + random() % 10);
    queue_ = WorkQueue({.settings = {.max_attempts = limit}}, end_);
    log_.clear();
    std::set<Offset> poison;
    for (int batch = 0; batch < 4; ++batch) {
      std::string offsets(1 + random() % 50, 'x');
      for (std::size_t i = 0; i < offsets.size(); ++i) {
        if (random() % 30 == 0) poison.insert(end_ + i);
        if (!poison.contains(end_ + i) && i > 0 && random() % 10 == 0) offsets[i] = '.';
      }
      add_batch(offsets);
    }
    for (Ranges ranges; !(ranges = acquire(1, 1 + random() % 100, random() % 2 == 0)).empty();) {
      const bool fails = std::ranges::any_of(ranges, [&](const AcquiredRange& range) {
        return poison.lower_bound(range.first) != poison.upper_bound(range.last);
      });
      for (const AcquiredRange& range : ranges) {
        ASSERT_TRUE(range.attempts < limit || (ranges.size() == 1 && range.first == range.last));
        ASSERT_TRUE(acknowledge(1, range.first, range.last, fails ? kRelease : kAccept));
      }
      if (random() % 5 == 0) hand_over();
    }
    std::set<Offset> dead;
    for (const metadata::QueueFailure& failure : queue_.dead()) dead.insert(failure.offset);
    ASSERT_EQ(dead, poison);
    for (const Offset offset : dead) queue_.ack(offset);
    ASSERT_EQ(queue_.offset(), end_);
  }
}

TEST_F(ShareLeases, HaveOneHolderAndExactCountsAcrossHandovers) {
  struct Record {
    std::uint64_t member = 0;
    std::int64_t until_ms = 0;
    std::uint32_t deliveries = 0;
  };
  std::mt19937_64 random(test_seed());
  std::map<Offset, Record> open;
  for (int batch = 0; batch < 20; ++batch) {
    std::string offsets(1 + random() % 6, '.');
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      if (random() % 4 == 0) continue;
      offsets[i] = 'x';
      open[end_ + i] = {};
    }
    add_batch(offsets);
  }
  for (int step = 0; !open.empty(); ++step) {
    ASSERT_LT(step, 20'000);
    ASSERT_LE(queue_.offset(), open.begin()->first);
    if (random() % 8 == 0) hand_over();
    queue_.expire(now_ms_ += static_cast<std::int64_t>(random() % 5));
    const std::uint64_t member = 1 + random() % 2;
    for (const AcquiredRange& range : acquire(member, 1 + random() % 3, random() % 2 == 0)) {
      for (Offset offset = range.first; offset <= range.last; offset += 1) {
        ASSERT_TRUE(open.contains(offset) && open[offset].until_ms <= now_ms_);
        open[offset] = {member, now_ms_ + 100, open[offset].deliveries + 1};
        ASSERT_EQ(range.attempts, open[offset].deliveries);
      }
    }
    const auto chosen = std::next(open.begin(), static_cast<long>(random() % open.size()));
    auto& [offset, record] = *chosen;
    const auto type = std::array{kAccept, kRelease, kRenew}[random() % 3];
    const bool is_leased_to = record.member == member && record.until_ms > now_ms_;
    ASSERT_EQ(acknowledge(member, offset, offset, type), is_leased_to);
    if (is_leased_to) record.until_ms = type == kRenew ? now_ms_ + 100 : 0;
    if (is_leased_to && type == kAccept) open.erase(chosen);
  }
  EXPECT_TRUE(acquire(1, 1).empty());
  EXPECT_EQ(queue_.offset(), end_);
}

}  // namespace
}  // namespace walrus::cursors
