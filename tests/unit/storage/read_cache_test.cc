// What the read cache saves, and that it changes no result. model_test.cc reads through it at random.
#include "storage/segment/read_cache.h"

#include <gtest/gtest.h>

#include "storage/layout.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage {
namespace {

using namespace std::chrono_literals;

class CachedReads : public testing::Test {
 protected:
  static constexpr std::size_t kBatchBytes = 20'000;
  static constexpr Offset kEnd{200};

  void SetUp() override {
    ASSERT_TRUE(store_.open());
    fill('a');
  }
  void fill(char letter) {
    values_.resize(segment().end().value());
    while (segment().end() < kEnd) {
      values_.push_back(std::string(kBatchBytes, letter) + std::to_string(values_.size()));
      ASSERT_TRUE(test::append(segment(), {values_.back()}));
    }
    ASSERT_TRUE(store_.wait_durable(segment()));
    segment().seal();
    store_.world.run_for(100ms);
  }
  Segment& segment() { return store_.segment(); }
  bool is_cached(Offset from) {
    store_.disk->fail_nth(io::SimDisk::Operation::kRead, 1, ".log", 100);
    const bool read = store_.read(segment(), from, from + 1, 1).has_value();
    store_.disk->clear_faults();
    return read;
  }
  bool reads_all() { return store_.values(segment(), Offset(0), kEnd, limits::kMiB) == values_; }

  test::SimStore store_{1, {.wal_file_bytes = limits::kMiB, .read_cache_bytes = 8 * limits::kMiB}};
  std::vector<std::string> values_;
};

TEST_F(CachedReads, TheNextReadInOrderDoesNotWaitForTheDisk) {
  const auto first = store_.read(segment(), Offset(0), kEnd, limits::kMiB);
  store_.world.run_for(10ms);
  store_.disk->set_latency(1s, 1s);
  const io::TimePoint began = store_.world.now();
  EXPECT_EQ(store_.read(segment(), Offset(first->size()), kEnd, limits::kMiB)->size(), first->size());
  EXPECT_LT(store_.world.now() - began, 1s);
}

TEST_F(CachedReads, ReadersShareAChunkUntilItExpires) {
  EXPECT_TRUE(reads_all());
  EXPECT_TRUE(is_cached(Offset(0)) && is_cached(Offset(150)));
  store_.world.run_for(limits::kReadCacheLife + 2s);
  EXPECT_FALSE(is_cached(Offset(0)) || is_cached(Offset(150)));
}

TEST_F(CachedReads, ASmallReadLoadsNoChunk) {
  EXPECT_EQ(store_.read(segment(), Offset(0), kEnd, 1)->size(), 1U);
  store_.world.run_for(10ms);
  EXPECT_FALSE(is_cached(Offset(0)));
}

TEST_F(CachedReads, RecordsThatWereCutOffDoNotComeBack) {
  EXPECT_TRUE(reads_all());
  segment().truncate(Offset(30), [](const Status& cut) { EXPECT_TRUE(cut); });
  fill('b');
  EXPECT_TRUE(reads_all());
}

TEST_F(CachedReads, DamageFailsOnlyItsOwnBatch) {
  store_.disk->flip_bits(layout::segment_log(test::kNode, test::kFirst), 20 * kBatchBytes + kBatchBytes / 2);
  EXPECT_EQ(store_.values(segment(), Offset(0), Offset(20), limits::kMiB).size(), 20U);
  const auto damaged = store_.read(segment(), Offset(20), kEnd, limits::kMiB);
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().code, ErrorCode::kCorrupt);
  EXPECT_EQ(store_.values(segment(), Offset(21), kEnd, limits::kMiB).size(), kEnd - Offset(21));
}

TEST_F(CachedReads, AChunkThatCannotBeLoadedIsReadWithoutTheCache) {
  store_.disk->fail_nth(io::SimDisk::Operation::kRead, 2, ".log");
  EXPECT_TRUE(reads_all());
}

TEST_F(CachedReads, AReadInFlightOutlivesItsSegmentButNotItsStore) {
  std::size_t batches = 0;
  segment().read(Offset(0), kEnd, 256 * limits::kKiB, [&](Result<Batches> read) { batches = read ? read->size() : 0; });
  store_.disk->set_latency(1s, 1s);
  segment().read(Offset(150), kEnd, limits::kMiB, [](const Result<Batches>&) { ADD_FAILURE(); });
  ASSERT_TRUE(store_.store->remove(test::kFirst));
  EXPECT_TRUE(store_.world.run_until([&] { return batches > 0; }, 10s));
  store_.store.reset();
  store_.world.run_for(10s);
}

TEST(ReadCache, ReadAheadLeavesSpaceForOtherReadsAndIsReservedBriefly) {
  io::SimWorld world(1);
  ReadCache cache(world.make_loop("shard"), 400);
  for (std::uint64_t file = 1; file <= 3; ++file) cache.add({file, 0}, 100, true)->loading = false;
  EXPECT_FALSE(cache.add({4, 0}, 100, true));
  EXPECT_TRUE(cache.add({4, 0}, 100, false));
  EXPECT_FALSE(cache.add({5, 0}, 100, false));
  world.run_for(limits::kReadAheadReservation);
  EXPECT_TRUE(cache.add({5, 0}, 100, true));
  EXPECT_FALSE(cache.find({1, 0}));
  EXPECT_TRUE(cache.find({2, 0}));
}

}  // namespace
}  // namespace walrus::storage
