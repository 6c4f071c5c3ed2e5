// The memory of a store's indexes does not grow with the records that it holds.
#include <gtest/gtest.h>

#include <string>

#include "base/limits.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage {
namespace {

class IndexMemory : public testing::Test {
 protected:
  static constexpr std::size_t kLimit = 16 * limits::kKiB;
  static constexpr std::uint64_t kSegments = 60;
  static constexpr std::size_t kRecords = 100;  // each with an entry of 32 bytes, which makes twelve times the limit

  void SetUp() override { ASSERT_TRUE(store_.open()); }
  void fill(std::uint64_t topic) {
    Segment& segment = store_.segment(test::key_of(topic));
    for (std::size_t i = 0; i < kRecords; ++i) ASSERT_TRUE(test::append(segment, {value(topic, i)}));
    ASSERT_TRUE(store_.wait_durable(segment));
  }
  void expect_records_within_limit() {
    for (const std::size_t first : {std::size_t{70}, std::size_t{0}}) {
      for (std::uint64_t topic = 1; topic <= kSegments; ++topic) {
        const auto values = store_.values(store_.segment(test::key_of(topic)), Offset(first), Offset(kRecords));
        ASSERT_EQ(values.size(), kRecords - first);
        for (std::size_t i = first; i < kRecords; ++i) ASSERT_EQ(values[i - first], value(topic, i));
        ASSERT_LE(store_.store->memory().indexes, kLimit);
      }
    }
  }
  static std::string value(std::uint64_t topic, std::size_t i) {
    return std::to_string(topic * 1000 + i) + std::string(1000, 'x');
  }

  test::SimStore store_{1,
                        {.wal_file_bytes = limits::kMiB,
                         .read_ahead_bytes = limits::kMiB,
                         .index_interval_bytes = 1024,
                         .max_index_bytes = kLimit}};
};

TEST_F(IndexMemory, OfSealedSegmentsIsDroppedAndReadAgain) {
  for (std::uint64_t topic = 1; topic <= kSegments; ++topic) {
    fill(topic);
    store_.segment(test::key_of(topic)).seal();
    store_.finish_writes();
    ASSERT_LE(store_.store->memory().indexes, kLimit);
  }
  EXPECT_GT(store_.store->memory().indexes, kLimit / 2);
  expect_records_within_limit();
  for (std::uint64_t topic = 1; topic <= kSegments; ++topic) ASSERT_TRUE(store_.store->remove(test::key_of(topic)));
  EXPECT_EQ(store_.store->memory().indexes, 0U);
}

TEST_F(IndexMemory, OfOpenSegmentsGetsFewerEntries) {
  for (std::uint64_t topic = 1; topic <= kSegments; ++topic) fill(topic);
  ASSERT_TRUE(store_.close());
  ASSERT_TRUE(store_.open());
  expect_records_within_limit();
}

TEST_F(IndexMemory, ASegmentWhoseIndexWasDroppedCanBeCutAndSealedAgain) {
  for (std::uint64_t topic = 1; topic <= kSegments; ++topic) {
    fill(topic);
    store_.segment(test::key_of(topic)).seal();
    store_.finish_writes();
  }
  Segment& first = store_.segment(test::key_of(1));
  first.truncate(Offset(50), [](const Status& cut) { EXPECT_TRUE(cut); });
  for (std::size_t i = 50; i < kRecords; ++i) ASSERT_TRUE(test::append(first, {value(1, i)}));
  ASSERT_TRUE(store_.wait_durable(first));
  first.seal();
  store_.finish_writes();
  expect_records_within_limit();
}

}  // namespace
}  // namespace walrus::storage
