// The limits on the memory and the open files of a shard's reads.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/storage/sim_store.h"

namespace walrus::storage {
namespace {

using namespace std::chrono_literals;

class ReadsOfASlowDisk : public testing::Test {
 protected:
  static constexpr std::size_t kBatchBytes = 300'000;
  static constexpr std::size_t kLimit = limits::kMiB;
  static constexpr std::uint64_t kBatches = 20;

  void SetUp() override {
    ASSERT_TRUE(store_.open());
    for (std::uint64_t i = 0; i < kBatches; ++i) {
      ASSERT_TRUE(test::append(store_.segment(), {std::string(kBatchBytes, 'x')}));
    }
    ASSERT_TRUE(store_.wait_durable(store_.segment()));
    store_.segment().seal();
    store_.finish_writes();
    store_.disk->set_latency(20ms, 20ms);
  }
  /// It asks for one byte, and needs a buffer for the whole batch.
  void begin_read(std::uint64_t offset, io::DiskClass disk_class = io::DiskClass::kReads) {
    store_.segment().read_for({.disk_class = disk_class, .uncached = true}, Offset(offset), Offset(kBatches), 1,
                              [this](const Result<Batches>& read) { finished_ += read && read->size() == 1 ? 1 : 0; });
  }
  std::size_t in_use() const { return store_.store->memory().disk_reads; }

  test::SimStore store_{1, {.max_read_buffer_bytes = kLimit, .max_segment_files = 128}};
  std::uint64_t finished_ = 0;
};

TEST_F(ReadsOfASlowDisk, WaitForTheirBuffersAndAllFinish) {
  for (std::uint64_t i = 0; i < 100; ++i) begin_read(i % kBatches);
  std::size_t peak = 0;
  const auto all_finished = [&] {
    peak = std::max(peak, in_use());
    return finished_ == 100;
  };
  ASSERT_TRUE(store_.world.run_until(all_finished, 60s));
  EXPECT_GT(peak, kLimit / 2);
  EXPECT_LE(peak, kLimit);
  EXPECT_EQ(in_use(), 0U);
}

TEST_F(ReadsOfASlowDisk, HoldOnlyTheirShareOfOpenFiles) {
  store_.disk->set_max_open_files(40);  // 16 for reads, and the rest for the store's other files
  for (std::uint64_t i = 0; i < 100; ++i) begin_read(i % kBatches);
  EXPECT_TRUE(store_.world.run_until([this] { return finished_ == 100; }, 60s));
}

TEST_F(ReadsOfASlowDisk, InTheBackgroundAreCountedAndKeepNoConsumerWaiting) {
  for (std::uint64_t i = 0; i < kBatches; ++i) begin_read(i, io::DiskClass::kRepair);
  ASSERT_TRUE(store_.world.run_until([this] { return in_use() > kLimit; }, 60s));
  const std::size_t before = in_use();
  begin_read(0);
  EXPECT_GT(in_use(), before);
}

TEST_F(ReadsOfASlowDisk, ThatStillWaitAreDroppedWithTheStore) {
  for (std::uint64_t i = 0; i < 1'000; ++i) begin_read(i % kBatches);
  store_.kill();
  store_.world.run_for(10s);
  EXPECT_EQ(finished_, 0U);
}

}  // namespace
}  // namespace walrus::storage
