// The cost of a start depends on what the log still holds, not on the size of the segment files. It is counted in bytes
// and calls on the simulated disk, not in time.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "storage/layout.h"
#include "storage/wal/wal_reader.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {
namespace {

constexpr std::uint64_t kTopics = 20;
constexpr std::uint64_t kBatchBytes = 4 * limits::kKiB;

struct Work {
  std::uint64_t bytes_read = 0;
  std::uint64_t bytes_written = 0;
  std::uint64_t syncs = 0;

  std::string text() const {
    return fmt::format("{} bytes read, {} written, {} syncs", bytes_read, bytes_written, syncs);
  }
};

/// Files of 256 KiB, so that little of the history is still in the log.
EngineOptions options() {
  EngineOptions options;
  options.wal_file_bytes = 256 * limits::kKiB;
  options.wal_max_write_bytes = 64 * limits::kKiB;
  options.segment_write_bytes = 32 * limits::kKiB;
  options.segment_worth_sync_bytes = 4 * limits::kKiB;
  options.index_interval_bytes = 16 * limits::kKiB;
  return options;
}

void write_rounds(SimStore& store, std::uint64_t rounds) {
  const std::string value(kBatchBytes, 'x');
  for (std::uint64_t round = 0; round < rounds; ++round) {
    for (std::uint64_t topic = 1; topic <= kTopics; ++topic) {
      Segment& segment = store.segment(key_of(topic));
      ASSERT_TRUE(append(segment, {value}));
      if (topic == kTopics) ASSERT_TRUE(store.wait_durable(segment));
    }
  }
}

/// Writes `rounds` batches to each topic, kills the program, and counts what recovery and the opening of all segments
/// ask of the disk.
Work work_of_start(std::uint64_t rounds, std::uint64_t& data) {
  SimStore store(fresh_seed(), options());
  EXPECT_TRUE(store.open());
  write_rounds(store, rounds);
  store.finish_writes();  // writes out all that can be written
  write_rounds(store, 5);
  store.kill();

  Work work;
  const std::uint64_t read_before = store.disk->bytes_read();
  store.disk->set_hook([&](const io::SimDisk::Event& event) {
    using Operation = io::SimDisk::Operation;
    if (event.operation == Operation::kWrite) work.bytes_written += event.size;
    if (event.operation == Operation::kSync || event.operation == Operation::kSyncDirectory) ++work.syncs;
  });
  EXPECT_TRUE(store.open());
  EXPECT_TRUE(store.report.damage.empty());
  data = 0;
  for (std::uint64_t topic = 1; topic <= kTopics; ++topic) {
    const Segment& segment = store.segment(key_of(topic));
    EXPECT_EQ(segment.end(), Offset(rounds + 5));
    data += segment.bytes();
  }
  work.bytes_read = store.disk->bytes_read() - read_before;
  EXPECT_GT(work.bytes_read, 0U);
  return work;
}

TEST(RecoveryWork, DoesNotGrowWithTheDataThatIsSafeInSegmentFiles) {
  std::uint64_t little = 0;
  std::uint64_t much = 0;
  const Work small = work_of_start(50, little);
  const Work large = work_of_start(800, much);
  SCOPED_TRACE(fmt::format("{} bytes of data: {}; {} bytes of data: {}", little, small.text(), much, large.text()));
  ASSERT_GT(much, 10 * little);
  // Where the log's files end differs from run to run by a file or two; indexes grow by a few bytes for each 16 KiB.
  EXPECT_LE(large.bytes_read, small.bytes_read * 2 + 1 * limits::kMiB);
  EXPECT_LT(large.bytes_read, much / 4);
  EXPECT_LE(large.bytes_written, small.bytes_written * 2 + 512 * limits::kKiB);
  EXPECT_LE(large.syncs, small.syncs + kTopics);
}

TEST(RecoveryWork, SyncsEachSegmentThatTheLogNamesOnceAndNoOther) {
  SimStore store(fresh_seed(), options());
  ASSERT_TRUE(store.open());
  write_rounds(store, 100);
  ASSERT_TRUE(store.close());
  ASSERT_TRUE(store.open());
  for (std::uint64_t topic = 1; topic <= 3; ++topic) {
    Segment& segment = store.segment(key_of(topic));
    ASSERT_TRUE(append(segment, {"late"}));
    ASSERT_TRUE(store.wait_durable(segment));
  }
  store.kill();
  std::uint64_t synced = 0;
  store.disk->set_hook([&](const io::SimDisk::Event& event) {
    synced += event.operation == io::SimDisk::Operation::kSync && event.path.ends_with(".log");
  });
  ASSERT_TRUE(store.open());
  EXPECT_EQ(synced, 3u);
}

TEST(RecoveryWork, IsOnePassOverAFileOfTheLogThoughRecordsInItLookLikeLargeGroups) {
  constexpr std::size_t kFileBytes = 4 * limits::kMiB;
  constexpr std::uint64_t kLogId = 9;
  wal::GroupHeader group{.log_id = kLogId, .file = 1, .group = 1};
  std::string file(kFileBytes, '\0');
  wal::seal_group(file.data(), group);
  // The fake headers are left over from an earlier use of the file, in which a client stored them as data.
  wal::GroupHeader fake{.log_id = kLogId + 1, .file = 2, .group = 2, .payload_bytes = kFileBytes / 2};
  std::string claimed(fake.size(), 'x');
  wal::seal_group(claimed.data(), fake);
  for (std::size_t at = wal::kBlockBytes; at + fake.size() <= kFileBytes; at += wal::kBlockBytes) {
    file.replace(at, wal::kGroupHeaderBytes, claimed, 0, wal::kGroupHeaderBytes);
  }

  io::SimWorld world(24);
  io::SimDisk disk(world);
  const std::string directory = layout::wal_directory(kNode, 0);
  ASSERT_TRUE(disk.make_directories(directory));
  ASSERT_TRUE(disk.replace_file(layout::wal_checkpoint(directory), wal::encode_checkpoint({.log_id = kLogId})));
  ASSERT_TRUE(disk.replace_file(layout::wal_slot(directory, 1), file));
  // Each read is of 1 MiB, or of the size in a group's header.
  disk.fail_nth(io::SimDisk::Operation::kRead, 1 + kFileBytes / limits::kMiB, ".wal", UINT64_MAX);
  const auto survey = wal::survey(disk, directory);
  ASSERT_TRUE(survey) << survey.error().message();
  EXPECT_EQ(survey->groups.size(), 1u);
}

}  // namespace
}  // namespace walrus::storage::test
