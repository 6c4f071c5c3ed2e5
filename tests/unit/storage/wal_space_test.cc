// How the write-ahead log shrinks after a burst while writes go on.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "storage/layout.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {
namespace {

class WalSpace : public testing::Test {
 protected:
  WalSpace() { store_.engine.wal_file_bytes = limits::kMiB; }

  std::size_t files() {
    const auto names = store_.disk->list(layout::wal_directory(kNode, 0)).value();
    return static_cast<std::size_t>(
        std::ranges::count_if(names, [](const std::string& name) { return layout::parse_slot(name).has_value(); }));
  }
  void write(std::uint64_t topic, std::size_t bytes) {
    Segment& segment = store_.segment(key_of(topic));
    ASSERT_TRUE(append(segment, {std::string(bytes, 'x')}));
    ASSERT_TRUE(store_.wait_durable(segment));
  }
  /// The segment's file does not keep up, so the log grows by about `count` files. Then the file catches up.
  void burst(std::size_t count) {
    store_.disk->fail_nth(Operation::kWrite, 1, "topics/", UINT64_MAX, ErrorCode::kDiskFull);
    for (std::size_t i = 0; i < count * 256; ++i) write(1, 100);
    ASSERT_GE(files(), count);
    store_.disk->clear_faults();
    store_.world.run_for(limits::kStorageRetryInterval);
  }
  /// Small writes, which keep the log from being quiet. Each takes at least one of a file's 256 blocks.
  void trickle(std::size_t count, io::Duration pause) {
    for (std::size_t i = 0; i < count; ++i) {
      write(1, 1);
      store_.world.run_for(pause);
    }
  }

  SimStore store_{85};
};

TEST_F(WalSpace, ComesBackThoughSmallWritesKeepTheLastFullFileNeeded) {
  ASSERT_TRUE(store_.open());
  burst(6);
  trickle(300, 1ms);  // into the next file, before the log has counted as slow
  trickle(6, 5s);
  EXPECT_EQ(files(), 3U);
  for (int i = 0; i < 100; ++i) {
    trickle(4, 5s);
    ASSERT_EQ(files(), 3U) << "files are neither added nor deleted from then on";
  }
}

TEST_F(WalSpace, ComesBackAfterABurstOnManyPartitionsOfWhichOneGoesOn) {
  store_.engine.segment_worth_sync_bytes = 64 * limits::kKiB;
  ASSERT_TRUE(store_.open());
  for (std::uint64_t i = 0; i < 7 * 256; ++i) write(1 + i % 128, 1);
  ASSERT_GE(files(), 7U);
  trickle(8, 5s);
  EXPECT_EQ(files(), 3U);
  store_.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(store_.open());
  for (std::uint64_t topic = 2; topic <= 128; ++topic)
    EXPECT_EQ(store_.values(store_.segment(key_of(topic))).size(), 14U);
}

TEST_F(WalSpace, ComesBackWhileTheLogStaysBusy) {
  store_.engine.wal_file_bytes = 64 * limits::kKiB;
  ASSERT_TRUE(store_.open());
  burst(2);
  ASSERT_GT(files(), limits::kWalBusySpareFiles);
  trickle(100 * 16, 10ms);
  EXPECT_LE(files(), 3 + store_.engine.wal_spare_files);
}

}  // namespace
}  // namespace walrus::storage::test
