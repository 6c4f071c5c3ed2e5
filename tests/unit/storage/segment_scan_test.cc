// What is taken for the next batch after damage.
#include "storage/segment/segment_scan.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <random>
#include <string>
#include <unistd.h>
#include <vector>

#include "io/posix_disk.h"
#include "storage/record_batch.h"

namespace walrus::storage {
namespace {

/// Ten records, of which the sixth has this value.
std::string batch_at(std::uint64_t base, const std::string& sixth = "value") {
  BatchBuilder builder;
  for (int i = 0; i < 10; ++i) builder.add(i == 5 ? sixth : std::string(30, 'v'), 0);
  return builder.finish(Offset(base));
}

class NextBatch : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove(path_); }

  /// The first offsets of the batches that a reader finds in a file of these bytes.
  std::vector<std::uint64_t> found_in(const std::string& bytes) {
    EXPECT_TRUE(disk_.replace_file(path_, bytes));
    const auto file = disk_.open(path_, {}, nullptr).value();
    std::vector<std::uint64_t> bases;
    for (std::optional<OffsetPosition> from = OffsetPosition(); from;) {
      const auto note = [&](const BatchHeader& batch, std::uint64_t) { bases.push_back(batch.base_offset.value()); };
      const ScanEnd scan = scan_batches(*file, *from, bytes.size(), note).value();
      from = scan.damage.empty() ? std::nullopt : find_next_batch(*file, scan.end, bytes.size()).value();
    }
    return bases;
  }

  io::PosixDisk disk_{{.use_io_uring = false}};
  const std::string path_ = testing::TempDir() + "next-batch-" + std::to_string(getpid());
};

TEST_F(NextBatch, IsNeverABatchInTheValueOfARecord) {
  for (const std::uint64_t inner : {0, 10, 11, 20, 30, 500}) {
    const std::string outer = batch_at(10, batch_at(inner));
    for (const std::size_t damaged : {7, 10, 16, 18, 26, 70}) {
      std::string bad = outer;
      bad[damaged] ^= 0x55;
      EXPECT_EQ(found_in(batch_at(0) + bad + batch_at(20) + batch_at(30)), (std::vector<std::uint64_t>{0, 20, 30}))
          << "inner batch at " << inner << ", damage at " << damaged;
    }
  }
}

TEST_F(NextBatch, IsNotAValueInABatchThatTheEndOfTheFileCuts) {
  const std::string outer = batch_at(10, batch_at(11) + batch_at(21) + batch_at(31));
  EXPECT_EQ(found_in(batch_at(0) + outer.substr(0, outer.size() - 300)), std::vector<std::uint64_t>{0});
}

TEST_F(NextBatch, IsNotALaterOneThatWasWrittenToTheWrongPlace) {
  const std::string stray = std::string(100, 'x') + batch_at(50) + std::string(100, 'x');
  EXPECT_EQ(found_in(batch_at(0) + stray + batch_at(30) + batch_at(40) + batch_at(50)),
            (std::vector<std::uint64_t>{0, 30, 40, 50}));
}

TEST_F(NextBatch, IsNotHiddenByTheWrongLengthOfALaterOne) {
  std::string too_long = batch_at(30);
  too_long[10] = 8;
  std::string file = batch_at(0) + std::string(100, '\0') + batch_at(20) + too_long;
  std::vector<std::uint64_t> intact{0, 20};
  for (std::uint64_t base = 40; base < 150; base += 10) file += batch_at(intact.emplace_back(base));
  EXPECT_EQ(found_in(file), intact);
}

TEST_F(NextBatch, IsExactlyEachIntactOneIfEachOtherHasOneFlippedBit) {
  for (std::uint32_t seed = 1; seed <= 1000; ++seed) {
    std::mt19937 random(seed);
    std::string file;
    std::vector<std::uint64_t> intact;
    for (std::uint64_t base = 0; base < 400; base += 10) {
      std::string batch = batch_at(base, random() % 4 == 0 ? batch_at(base + 10) : "value");
      const std::size_t at = random() % (random() % 4 == 0 ? batch.size() : kBatchHeaderBytes);
      const bool is_in_leader_epoch = at >= 12 && at < 16;  // which nothing checks
      if (random() % 2 == 0 || is_in_leader_epoch) {
        intact.push_back(base);
      } else {
        batch[at] = static_cast<char>(batch[at] ^ 1 << random() % 8);
      }
      file += batch;
    }
    ASSERT_EQ(found_in(file + batch_at(intact.emplace_back(400))), intact) << "seed " << seed;
  }
}

TEST_F(NextBatch, MayLieBetweenTwoDestroyedOnesOrBeforeATornEnd) {
  const std::string zeros(batch_at(0).size(), '\0');
  EXPECT_EQ(found_in(batch_at(0) + zeros + batch_at(20) + zeros + batch_at(40) + batch_at(50).substr(0, 100)),
            (std::vector<std::uint64_t>{0, 20, 40}));
}

}  // namespace
}  // namespace walrus::storage
