// The records of a deleted segment leave the files of the write-ahead log, and no others do.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "storage/layout.h"
#include "storage/volume.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {
namespace {

constexpr auto kEraseDelay = 1s;

class Erasure : public testing::TestWithParam<const char*> {
 protected:
  Erasure() {
    store_.engine.wal_erase_delay = kEraseDelay;
    store_.engine.sync = *parse_sync_policy(GetParam());
    EXPECT_TRUE(store_.open());
  }
  void write(SegmentKey key, const std::string& value) {
    ASSERT_TRUE(append(store_.segment(key), {value}));
    ASSERT_TRUE(store_.wait_durable(store_.segment(key)));
  }
  Strings wal_files() { return *store_.disk->list(layout::wal_directory(kNode, 0)); }
  bool wal_has(const std::string& value) {
    return std::ranges::any_of(wal_files(), [&](const std::string& name) {
      return store_.disk->read_file(layout::wal_directory(kNode, 0) + "/" + name)->contains(value);
    });
  }

  SimStore store_{21};
};

TEST_P(Erasure, AQuietWalForgetsADeletedSegmentAndKeepsTheOthers) {
  write(kFirst, "SECRET");
  write(kSecond, "kept");
  ASSERT_TRUE(store_.store->remove(kFirst));
  EXPECT_TRUE(wal_has("SECRET"));
  store_.world.run_for(2 * kEraseDelay);
  EXPECT_FALSE(wal_has("SECRET"));
  store_.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(store_.open());
  EXPECT_EQ(store_.values(store_.segment(kSecond)), Strings{"kept"});
  EXPECT_EQ(store_.segment(kFirst).end(), Offset(0));
}

TEST_P(Erasure, ABusyWalForgetsItInItsSpareFilesToo) {
  Strings kept;
  for (std::size_t i = 0; i < 100; ++i) write(kFirst, "SECRET" + filler(i));
  ASSERT_TRUE(store_.store->remove(kFirst));
  for (; kept.size() < 20; store_.world.run_for(100ms)) write(kSecond, kept.emplace_back("small"));
  EXPECT_FALSE(wal_has("SECRET"));
  EXPECT_EQ(store_.values(store_.segment(kSecond)), kept);
}

TEST_P(Erasure, TheNextTimeWaitsAndOldRecordsCauseNone) {
  write(kFirst, "first");
  write(key_of(9), "old");
  ASSERT_TRUE(store_.store->remove(kFirst));
  store_.world.run_for(2 * kEraseDelay);
  write(kSecond, "SECRET");
  ASSERT_TRUE(store_.store->remove(kSecond));
  store_.world.run_for(5 * kEraseDelay);
  EXPECT_TRUE(wal_has("SECRET"));
  store_.world.run_for(limits::kWalErasePauseFactor * kEraseDelay);
  EXPECT_FALSE(wal_has("SECRET"));
  const Strings files = wal_files();
  ASSERT_TRUE(store_.store->remove(key_of(9)));
  store_.world.run_for(2 * limits::kWalErasePauseFactor * kEraseDelay);
  EXPECT_EQ(wal_files(), files);
}

TEST_P(Erasure, ARestartInBetweenOnlyDelaysIt) {
  write(kFirst, "SECRET");
  ASSERT_TRUE(store_.store->remove(kFirst));
  store_.world.run_for(500ms);
  store_.kill();
  ASSERT_TRUE(store_.open());
  store_.world.run_for((limits::kWalErasePauseFactor + 1) * kEraseDelay);
  EXPECT_FALSE(wal_has("SECRET"));
}

INSTANTIATE_TEST_SUITE_P(Policies, Erasure, testing::Values("always", "interval:50", "never"),
                         [](const auto& info) { return std::string(info.param).substr(0, 5); });

TEST(SpaceForCompaction, WritersStopBeforeItAndACleanedSegmentTakesIt) {
  constexpr std::uint64_t kSize = 20 * limits::kMiB;
  SimStore store(22);
  store.disk->set_capacity(kSize);
  store.engine.volume = std::make_shared<Volume>(*store.disk, kNode, limits::kMiB);
  store.engine.volume->keep_space_for_compaction(true);
  ASSERT_TRUE(store.open());
  const auto fill = [&](Segment& segment) {
    Status status;
    while ((status = append(segment, Strings(10, filler(0))))) store.world.run_for(10ms);
    return status.error();
  };
  EXPECT_TRUE(fill(store.segment()).message().contains("kept for a restart and for compaction"));
  store.finish_writes();
  EXPECT_GE(*store.disk->free_bytes(kNode), kSize / 10);
  store.segment(kSecond).set_space_use(SpaceUse::kCompaction);
  EXPECT_EQ(fill(store.segment(kSecond)).code, ErrorCode::kDiskFull);
  EXPECT_GE(store.segment(kSecond).bytes(), kSize / 20);
  store.finish_writes();
  EXPECT_GE(*store.disk->free_bytes(kNode), limits::kMiB / 4);
}

}  // namespace
}  // namespace walrus::storage::test
