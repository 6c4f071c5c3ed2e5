// Damage in a segment's file costs its readers only the batches that it touches.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <random>
#include <span>
#include <string>
#include <vector>

#include "storage/inspect.h"
#include "storage/layout.h"
#include "storage/offline_reader.h"
#include "storage/segment/batch_search.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage {
namespace {

class DamagedSegment {
 public:
  explicit DamagedSegment(std::uint64_t seed)
      : random_(seed),
        store_(seed, {.wal_file_bytes = limits::kMiB, .on_read_error = [this](SegmentKey) { ++reports_; }}) {
    EXPECT_TRUE(store_.open());
    const std::size_t largest = std::size_t{100} << below(10);
    while (starts_.back().position < 300 * limits::kKiB) {
      const test::Strings values(1 + below(3), std::string(below(largest), static_cast<char>(below(256))));
      batches_.push_back(test::make_batch(segment().end(), values));
      EXPECT_TRUE(segment().append(SharedBytes(batches_.back())));
      starts_.push_back({segment().end(), segment().bytes()});
    }
    EXPECT_TRUE(store_.wait_durable(segment()));
    segment().seal();
    store_.finish_writes();
  }

  void flip_a_header() {
    // Base offset, length, magic, last offset delta: what a walk relies on.
    const std::vector<std::uint64_t> fields{7, 9, 10, 11, 16, 26};
    first_ = starts_[below(batches_.size())].position + fields[below(fields.size())];
    last_ = first_;
    store_.disk->flip_bits(path_, first_, static_cast<std::uint8_t>(1 << below(8)));
  }

  /// A start, and the tools, look at these bytes first.
  void flip_the_first_offset_and_restart() {
    ASSERT_TRUE(store_.close());
    store_.disk->flip_bits(path_, below(8), static_cast<std::uint8_t>(1 << below(8)));
    std::vector<std::string> exported;
    const auto damage = OfflineReader::read_loose_file(*store_.disk, path_, [&exported](const SharedBytes& batch) {
      exported.emplace_back(batch.view());
      return Status();
    });
    EXPECT_EQ(damage.value().size(), 1U);
    EXPECT_TRUE(std::ranges::equal(exported, std::span(batches_).subspan(1)));
    const SegmentInspection inspected = inspect_segment_file(*store_.disk, test::kNode, test::kFirst).value();
    EXPECT_TRUE(inspected.sealed);
    EXPECT_EQ(inspected.base, Offset(0));
    ASSERT_TRUE(store_.open());
  }

  void add_bad_sectors() {
    first_ = below(starts_.back().position) / limits::kDirectAlignment * limits::kDirectAlignment;
    last_ = std::min(first_ + (1 + below(3)) * limits::kDirectAlignment, starts_.back().position) - 1;
    for (std::uint64_t at = first_; at <= last_; at += limits::kDirectAlignment) store_.disk->add_bad_sector(path_, at);
  }

  /// Begins a read at each batch near the damage, in any order.
  void expect_only_damaged_batches_to_fail() {
    std::vector<std::size_t> near;
    for (std::size_t i = 0; i < batches_.size(); ++i) {
      const bool is_near = starts_[i + 1].position + 10'000 > first_ && starts_[i].position < last_ + 10'000;
      if (is_near || below(50) == 0) near.push_back(i);
    }
    std::ranges::shuffle(near, random_);
    for (const std::size_t i : near) {
      const Offset from = starts_[i].offset + below(starts_[i + 1].offset - starts_[i].offset);
      const auto read = store_.read(segment(), from, segment().end(), limits::kKiB << below(8));
      const bool is_damaged = starts_[i].position <= last_ && first_ < starts_[i + 1].position;
      ASSERT_EQ(read.has_value(), !is_damaged)
          << "batch " << i << " at " << starts_[i].position << ", damage at " << first_;
      if (!read) continue;
      ASSERT_FALSE(read->empty());
      for (std::size_t k = 0; k < read->size(); ++k) ASSERT_EQ((*read)[k].view(), batches_[i + k]);
    }
    EXPECT_GT(reports_, 0);
  }

 private:
  Segment& segment() { return store_.segment(); }
  std::uint64_t below(std::uint64_t limit) { return random_() % limit; }

  std::mt19937_64 random_;
  int reports_ = 0;
  test::SimStore store_;
  const std::string path_ = layout::segment_log(test::kNode, test::kFirst);
  std::vector<std::string> batches_;
  std::vector<OffsetPosition> starts_{{}};  // of each batch, and the end of the last
  std::uint64_t first_ = 0;                 // the damaged bytes
  std::uint64_t last_ = 0;
};

void check_seeds(void (DamagedSegment::*damage)()) {
  const std::uint64_t first = test::fresh_seed();
  for (std::uint64_t seed = first; seed < first + 25 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("WALRUS_TEST_SEED=" + std::to_string(seed));
    DamagedSegment segment(seed);
    (segment.*damage)();
    segment.expect_only_damaged_batches_to_fail();
  }
}

TEST(DamagedReads, ADamagedHeaderHidesNoOtherBatch) { check_seeds(&DamagedSegment::flip_a_header); }

TEST(DamagedReads, AWrongFirstOffsetCostsOnlyTheFirstBatch) {
  check_seeds(&DamagedSegment::flip_the_first_offset_and_restart);
}

TEST(DamagedReads, BadSectorsHideNoOtherBatch) { check_seeds(&DamagedSegment::add_bad_sectors); }

TEST(DamagedReads, ACutOfTheFileWhileItIsOpenHidesNoEarlierBatch) {
  test::SimStore store(1);
  ASSERT_TRUE(store.open());
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(test::append(store.segment(), {"a record"}));
  ASSERT_TRUE(store.wait_durable(store.segment()));
  store.segment().seal();
  store.finish_writes();
  const std::string path = layout::segment_log(test::kNode, test::kFirst);
  const auto file = store.disk->open(path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr).value();
  ASSERT_TRUE(file->truncate(store.segment().bytes() - 5));
  EXPECT_EQ(store.read(store.segment(), Offset(0), Offset(10)).value_or(Batches()).size(), 9U);
  EXPECT_FALSE(store.read(store.segment(), Offset(9), Offset(10)));
}

TEST(DamagedReads, ABatchWithinARecordsValueIsNotTakenForOneOfTheSegment) {
  const std::string inner = test::make_batch(Offset(5), {"inner"});
  const std::string outer = test::make_batch(Offset(5), {inner});
  const OffsetPosition end{Offset(6), 1'000 + outer.size()};
  EXPECT_EQ(find_batch_from_behind(outer, 1'000, end, Offset(5)).value().position, 1'000U);
  EXPECT_FALSE(find_batch_from_behind(std::string_view(outer).substr(1), 1'001, end, Offset(5)));
}

}  // namespace
}  // namespace walrus::storage
