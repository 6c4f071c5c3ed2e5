// What reading ahead saves, and that it changes no result. model_test.cc reads with it at random.
#include <gtest/gtest.h>

#include "io/disk_scheduler.h"
#include "storage/layout.h"
#include "tests/fakes/sim_volume.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage {
namespace {

using namespace std::chrono_literals;

class SequentialReads : public testing::Test {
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
  bool reads_all() { return store_.values(segment(), Offset(0), kEnd, limits::kMiB) == values_; }

  test::SimStore store_{1, {.wal_file_bytes = limits::kMiB, .read_ahead_bytes = 8 * limits::kMiB}};
  std::vector<std::string> values_;
};

TEST_F(SequentialReads, RecordsThatWereCutOffDoNotComeBack) {
  EXPECT_TRUE(reads_all());
  segment().truncate(Offset(30), [](const Status& cut) { EXPECT_TRUE(cut); });
  fill('b');
  EXPECT_TRUE(reads_all());
}

TEST_F(SequentialReads, DamageFailsOnlyItsOwnBatch) {
  store_.disk->flip_bits(layout::segment_log(test::kNode, test::kFirst), 20 * kBatchBytes + kBatchBytes / 2);
  EXPECT_EQ(store_.values(segment(), Offset(0), Offset(20), limits::kMiB).size(), 20U);
  const auto damaged = store_.read(segment(), Offset(20), kEnd, limits::kMiB);
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().code, ErrorCode::kCorrupt);
  EXPECT_EQ(store_.values(segment(), Offset(21), kEnd, limits::kMiB).size(), kEnd - Offset(21));
}

TEST_F(SequentialReads, AReadAheadThatFailsDoesNotFailItsReader) {
  const Offset next(store_.read(segment(), Offset(0), kEnd, limits::kMiB)->size());
  store_.disk->fail_nth(io::SimDisk::Operation::kRead, 1, ".log");
  EXPECT_EQ(store_.values(segment(), next, kEnd, limits::kMiB).size(), kEnd - next);
}

TEST_F(SequentialReads, AReadInFlightOutlivesItsSegmentButNotItsStore) {
  std::size_t batches = 0;
  segment().read(Offset(0), kEnd, 256 * limits::kKiB, [&](Result<Batches> read) { batches = read ? read->size() : 0; });
  store_.disk->set_latency(1s, 1s);
  segment().read(Offset(150), kEnd, limits::kMiB, [](const Result<Batches>&) { ADD_FAILURE(); });
  ASSERT_TRUE(store_.store->remove(test::kFirst));
  EXPECT_TRUE(store_.world.run_until([&] { return batches > 0; }, 10s));
  store_.store.reset();
  store_.world.run_for(10s);
}

/// A sealed segment of 20 MB on a volume with a page cache.
class ReadsOfAVolume : public testing::Test {
 protected:
  static constexpr Offset kEnd{1'000};

  void SetUp() override {
    segment_.expect_readers();
    while (segment_.end() < kEnd) {
      ASSERT_TRUE(test::append(segment_, {std::string(20'000, 'x')}));
      world_.run_for(1ms);
    }
    segment_.seal();
    world_.run_for(5s);
  }
  /// Returns how long the reader has waited.
  io::Duration read_next(std::size_t max_bytes = limits::kMiB) {
    const io::TimePoint began = world_.now();
    Batches batches;
    segment_.read(next_, kEnd, max_bytes, [&](Result<Batches> read) { batches = std::move(read).value(); });
    EXPECT_TRUE(world_.run_until([&] { return !batches.empty(); }, 10s));
    next_ = next_ + batches.size();
    return world_.now() - began;
  }
  std::uint64_t charged_bytes() const {
    return scheduler_->figures().usage[std::to_underlying(io::DiskClass::kReads)].read_bytes;
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("shard");
  io::SimDisk content_{world_};
  testing_fakes::SimVolume volume_{world_, content_};
  const std::shared_ptr<io::DiskScheduler> scheduler_ = std::make_shared<io::DiskScheduler>();
  const std::unique_ptr<ShardStore> store_ =
      open_shard_store(volume_, loop_,
                       {test::kNode, 0, {.read_ahead_bytes = 8 * limits::kMiB, .scheduler = scheduler_}})
          .value();
  Segment& segment_ = *store_->open_segment(test::kFirst, Offset(0)).value();
  Offset next_{0};
};

TEST_F(ReadsOfAVolume, WhatWasWrittenIsReadWithoutTheDisk) {
  while (next_ < kEnd) read_next();
  EXPECT_EQ(volume_.counts().read_bytes, 0U);
}

TEST_F(ReadsOfAVolume, TheNextReadInOrderDoesNotWaitForTheDisk) {
  volume_.drop_cache();
  EXPECT_GT(read_next(), 1ms);
  world_.run_for(100ms);
  EXPECT_LT(read_next(), 1ms);
}

TEST_F(ReadsOfAVolume, AReaderThatOvertakesItsReadAheadIsChargedOnce) {
  volume_.drop_cache();
  while (next_ < kEnd) read_next();
  EXPECT_LT(volume_.counts().read_bytes, segment_.bytes() * 101 / 100);
  EXPECT_LT(charged_bytes(), segment_.bytes() * 105 / 100);
}

TEST_F(ReadsOfAVolume, ASmallReadBringsOnlyOnePieceWithIt) {
  volume_.drop_cache();
  read_next(1);
  world_.run_for(100ms);
  EXPECT_LE(volume_.counts().read_bytes, 2 * scheduler_->piece_bytes(io::DiskClass::kReads));
}

}  // namespace
}  // namespace walrus::storage
