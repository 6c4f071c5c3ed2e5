// Damage in a segment's file costs its readers only the batches that it touches.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <random>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "storage/inspect.h"
#include "storage/layout.h"
#include "storage/offline_reader.h"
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
    while (starts_.back().position < 300 * limits::kKiB || batches_.size() < 12) {
      const test::Strings values(1 + below(3), std::string(below(largest), static_cast<char>(below(256))));
      batches_.push_back(test::make_batch(segment().end(), values));
      EXPECT_TRUE(segment().append(SharedBytes(batches_.back())));
      starts_.push_back({segment().end(), segment().bytes()});
    }
    EXPECT_TRUE(store_.wait_durable(segment()));
    segment().seal();
    store_.finish_writes();
  }

  void flip_a_header() { flip_the_header_of(below(batches_.size())); }

  void flip_headers_near_each_other() {
    std::size_t batch = below(batches_.size());
    // No CRC covers a base offset, so only a neighbour can show that it is wrong.
    const bool spares_base = below(2) == 0;
    for (int i = 0; i < 3 && batch < batches_.size(); ++i, batch += (spares_base ? 1 : 3) + below(3)) {
      flip_the_header_of(batch, spares_base);
    }
  }

  void flip_headers_and_lose_the_index() {
    ASSERT_TRUE(store_.close());
    flip_the_header_of(below(2) == 0 ? 0 : below(batches_.size() / 2));
    flip_the_header_of(batches_.size() / 2 + 2 + below(batches_.size() / 2 - 2));
    ASSERT_TRUE(store_.disk->remove(layout::segment_index(test::kNode, test::kFirst)));
    ASSERT_TRUE(store_.open());
  }

  void flip_a_header_and_cut_the_file() {
    ASSERT_TRUE(store_.close());
    const std::size_t cut = batches_.size() - 1 - below(3);
    // With only one byte of the cut batch, the batches before it would look like the value of a record.
    const std::uint64_t size = starts_[cut].position + 2 + below(batches_[cut].size() - 2);
    flip_the_header_of(cut - std::min<std::size_t>(cut, 2 + below(8)));
    ASSERT_TRUE(store_.disk->open(path_, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr).value()->truncate(size));
    damage_.push_back({size, starts_.back().position - 1});
    ASSERT_TRUE(store_.open());
  }

  /// A start, and the tools, look at these bytes first.
  void flip_the_first_offset_and_restart() {
    ASSERT_TRUE(store_.close());
    store_.disk->flip_bits(path_, below(8), static_cast<std::uint8_t>(1 << below(8)));
    damage_.push_back({0, 7});
    const bool has_index = below(2) == 0;
    ASSERT_TRUE(has_index || store_.disk->remove(layout::segment_index(test::kNode, test::kFirst)));
    std::vector<std::string> exported;
    const auto damage = OfflineReader::read_loose_file(*store_.disk, path_, [&exported](const SharedBytes& batch) {
      exported.emplace_back(batch.view());
      return Status();
    });
    EXPECT_EQ(damage.value().size(), 1U);
    EXPECT_TRUE(std::ranges::equal(exported, std::span(batches_).subspan(1)));
    const SegmentInspection inspected = inspect_segment_file(*store_.disk, test::kNode, test::kFirst).value();
    EXPECT_EQ(inspected.sealed, has_index);
    EXPECT_EQ(inspected.base, Offset(0));
    ASSERT_TRUE(store_.open());
  }

  void add_bad_sectors() {
    const std::uint64_t first = below(starts_.back().position) / limits::kDirectAlignment * limits::kDirectAlignment;
    const std::uint64_t last = std::min(first + (1 + below(3)) * limits::kDirectAlignment, starts_.back().position) - 1;
    for (std::uint64_t at = first; at <= last; at += limits::kDirectAlignment) store_.disk->add_bad_sector(path_, at);
    damage_.push_back({first, last});
  }

  /// Begins a read at each batch near the damage, in any order.
  void expect_only_damaged_batches_to_fail() {
    std::vector<std::size_t> near;
    for (std::size_t i = 0; i < batches_.size(); ++i) {
      if (is_within(10'000, i) || below(50) == 0) near.push_back(i);
    }
    std::ranges::shuffle(near, random_);
    for (const std::size_t i : near) {
      const Offset from = starts_[i].offset + below(starts_[i + 1].offset - starts_[i].offset);
      const auto read = store_.read(segment(), from, starts_.back().offset, limits::kKiB << below(8));
      ASSERT_EQ(read.has_value(), !is_within(0, i))
          << "batch " << i << " at " << starts_[i].position << ", damage at " << testing::PrintToString(damage_);
      if (!read) continue;
      ASSERT_FALSE(read->empty());
      for (std::size_t k = 0; k < read->size(); ++k) ASSERT_EQ((*read)[k].view(), batches_[i + k]);
    }
    EXPECT_GT(reports_, 0);
  }

 private:
  Segment& segment() { return store_.segment(); }
  std::uint64_t below(std::uint64_t limit) { return random_() % limit; }

  void flip_the_header_of(std::size_t batch, bool spares_base = false) {
    // Base offset, length, magic, last offset delta: what a walk relies on.
    const std::vector<std::uint64_t> fields{7, 9, 10, 11, 16, 26};
    const std::uint64_t at =
        starts_[batch].position + fields[spares_base ? 1 + below(fields.size() - 1) : below(fields.size())];
    store_.disk->flip_bits(path_, at, static_cast<std::uint8_t>(1 << below(8)));
    damage_.push_back({at, at});
  }

  /// Whether the batch is at most `distance` bytes away from damage.
  bool is_within(std::uint64_t distance, std::size_t batch) const {
    return std::ranges::any_of(damage_, [&](const auto& bytes) {
      return starts_[batch].position <= bytes.second + distance && bytes.first < starts_[batch + 1].position + distance;
    });
  }

  std::mt19937_64 random_;
  int reports_ = 0;
  test::SimStore store_;
  const std::string path_ = layout::segment_log(test::kNode, test::kFirst);
  std::vector<std::string> batches_;
  std::vector<OffsetPosition> starts_{{}};                       // of each batch, and the end of the last
  std::vector<std::pair<std::uint64_t, std::uint64_t>> damage_;  // the first and the last byte of each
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

TEST(DamagedReads, BatchesBetweenDamagedHeadersAreRead) { check_seeds(&DamagedSegment::flip_headers_near_each_other); }

TEST(DamagedReads, DamageInAFileWithoutAnIndexHidesNoOtherBatch) {
  check_seeds(&DamagedSegment::flip_headers_and_lose_the_index);
}

TEST(DamagedReads, DamageInAFileThatIsCutShortHidesNoOtherBatch) {
  check_seeds(&DamagedSegment::flip_a_header_and_cut_the_file);
}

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
  test::SimStore store(1);
  ASSERT_TRUE(store.open());
  ASSERT_TRUE(test::append(store.segment(), {"first"}));
  const std::uint64_t outer = store.segment().bytes();
  // The offset of the inner batch is one of the outer batch's, so it fits between the batches around them.
  ASSERT_TRUE(test::append(store.segment(), {"a", test::make_batch(Offset(2), {"inner"}), std::string(100, 'c')}));
  ASSERT_TRUE(test::append(store.segment(), {"last"}));
  ASSERT_TRUE(store.wait_durable(store.segment()));
  store.segment().seal();
  store.finish_writes();
  store.disk->flip_bits(layout::segment_log(test::kNode, test::kFirst), outer + 16, 1);
  EXPECT_FALSE(store.read(store.segment(), Offset(2), Offset(5)));
  EXPECT_EQ(store.read(store.segment(), Offset(4), Offset(5)).value_or(Batches()).size(), 1U);
}

}  // namespace
}  // namespace walrus::storage
