// More segments are written at a time than the process may open files.
#include <gtest/gtest.h>

#include "storage/layout.h"
#include "storage/segment/file_cache.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {
namespace {

constexpr std::uint64_t kSegments = 400;
constexpr std::size_t kMaxFiles = 200;

void write_to_all(SimStore& store) {
  for (int round = 0; round < 20; ++round) {
    for (std::uint64_t i = 0; i < kSegments; ++i) {
      const Status appended = append(store.segment(key_of(1 + i)), {filler(i)});
      ASSERT_TRUE(appended) << appended.error().message();
      if (i % 20 == 19) ASSERT_TRUE(store.wait_durable(store.segment(key_of(1 + i))));
    }
  }
  store.finish_writes();
  for (std::uint64_t i = 0; i < kSegments; ++i) {
    EXPECT_TRUE(store.segment(key_of(1 + i)).status());
    EXPECT_EQ(store.segment(key_of(1 + i)).durable_end(), Offset(20));
  }
}

TEST(OpenFiles, OfManySegmentsAreSyncedAndClosedInTime) {
  EngineOptions options = small_files();
  options.max_unwritten_bytes = 16 * limits::kKiB;
  options.wal_file_bytes = 1 * limits::kMiB;
  options.max_segment_files = kMaxFiles / 4;
  SimStore store(21, options);
  store.disk->set_max_open_files(kMaxFiles);
  ASSERT_TRUE(store.open());
  write_to_all(store);
  ASSERT_TRUE(store.close());
}

TEST(OpenFiles, ThatCannotBeOpenedNowAreWrittenLater) {
  EngineOptions options = small_files();
  options.max_unwritten_bytes = 16 * limits::kKiB;
  options.wal_file_bytes = 64 * limits::kMiB;  // the log needs no second file
  SimStore store(22, options);
  ASSERT_TRUE(store.open());
  for (std::uint64_t i = 0; i < kSegments; ++i) store.segment(key_of(1 + i));
  store.disk->set_max_open_files(kMaxFiles);  // the store does not know this limit
  write_to_all(store);
  store.disk->set_max_open_files(SIZE_MAX);
  ASSERT_TRUE(append(store.segment(key_of(1)), {"looks for what was left"}));
  store.world.run_for(2 * limits::kWalQuietDelay);
  for (std::uint64_t i = 0; i < kSegments; ++i) {
    const auto file = store.disk->open(layout::segment_log(kNode, key_of(1 + i)), {}, nullptr);
    ASSERT_TRUE(file);
    EXPECT_EQ((*file)->size().value(), store.segment(key_of(1 + i)).bytes());
  }
}

TEST(OpenFiles, AreClosedAmongManyThatAreHeld) {
  constexpr std::size_t kHeld = 300;
  io::SimWorld world(23);
  io::SimDisk disk(world);
  FileCache files(disk, world.make_loop("shard"), 100, SIZE_MAX);
  std::vector<FileCache::FilePtr> held;
  const auto open = [&](std::size_t i) { return files.open_or_create("/", "/" + std::to_string(i)).value(); };
  for (std::size_t i = 0; i < kHeld; ++i) held.push_back(open(i));
  disk.set_max_open_files(kHeld + kHeld / 4);
  for (std::size_t i = kHeld; i < 10 * kHeld; ++i) ASSERT_NE(open(i), nullptr);
  for (std::size_t i = 0; i < kHeld; ++i) EXPECT_EQ(open(i), held[i]) << "one that is held stays";
}

}  // namespace
}  // namespace walrus::storage::test
