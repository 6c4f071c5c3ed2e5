#include "cleaner/batch_rewriter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "tests/fakes/compressed_batch.h"
#include "tests/fakes/test_seed.h"
#include "tests/golden/hex_of.h"
#include "tests/golden/read_golden.h"

namespace walrus::cleaner {
namespace {

using storage::BatchHeader;
using testing::ElementsAre;

class Rewriting : public testing::Test {
 protected:
  /// `keys` has a letter for each record, which is its key. A capital is a tombstone; '-' is a record without a key.
  void write(std::string_view keys, std::int64_t producer = -1, std::uint16_t attributes = 0) {
    storage::BatchBuilder builder;
    if (producer >= 0) builder.set_producer(producer, 3, static_cast<std::int32_t>(end_.value()));
    const Offset base = end_;
    for (const char letter : keys) {
      const std::string key(1, static_cast<char>(std::tolower(letter)));
      const std::string value = std::to_string(end_.value());
      const storage::RecordHeader header{.key = "h", .value = value};
      builder.add(letter == '-' ? std::nullopt : std::optional<std::string_view>(key),
                  std::isupper(letter) ? std::nullopt : std::optional<std::string_view>(value), {&header, 1},
                  1'000 + static_cast<std::int64_t>(end_.value() % 7));
      end_ += 1;
    }
    std::string batch =
        compressed_batch(builder.finish(base), static_cast<storage::Codec>(attributes & storage::kCodecBits));
    BatchHeader header = *storage::parse_batch_header(batch);
    header.attributes = attributes;
    storage::store_batch_header(batch, header);
    log_.emplace_back(std::move(batch));
  }

  /// Runs one pass, and returns the offset that it has reached.
  Offset clean(const RecordFilter::Bounds& bounds = {}, std::size_t keys = 100) {
    RecordFilter filter(*KeyMap::make(KeyMap::bytes_for(keys), {1, 2}), bounds);
    for (const SharedBytes& batch : log_) EXPECT_TRUE(filter.full() || filter.learn(batch, budget_));
    BatchRewriter rewriter(filter, budget_, Offset(0));
    for (const SharedBytes& batch : std::exchange(log_, {})) EXPECT_TRUE(rewriter.add(batch, log_));
    rewriter.cover_until(end_, log_);
    Offset next;
    for (const SharedBytes& batch : log_) {
      const BatchHeader header = storage::check_batch(batch.view()).value();
      EXPECT_EQ(std::exchange(next, header.end_offset()), header.base_offset);
      EXPECT_FALSE(header.transactional() || (header.control() && next != bounds.dirty_end));
    }
    EXPECT_EQ(next, end_);
    found_tombstones_ = filter.found_tombstones();
    return filter.mapped_end();
  }

  /// All that a reader can tell of each record; its letter comes first.
  std::map<Offset, std::string> records() {
    std::map<Offset, std::string> all;
    for (const SharedBytes& batch : log_) {
      const BatchHeader header = *storage::parse_batch_header(batch.view());
      const SharedBytes plain = storage::plain(batch, budget_).value();
      storage::BatchReader reader(plain.view());
      while (const auto record = reader.next().value()) {
        const char key = record->key.value_or("-")[0];
        all[record->offset] = fmt::format("{:c} {} {} {} {} {}", record->null_value ? std::toupper(key) : key,
                                          record->value, record->timestamp_ms, hex_of(record->raw_headers),
                                          static_cast<int>(header.codec()), header.log_append_time());
      }
    }
    return all;
  }

  /// Each batch as in write(), with '.' for an offset without a record, and its producer.
  std::vector<std::string> shapes() {
    const auto all = records();
    std::vector<std::string> list;
    for (const SharedBytes& batch : log_) {
      const BatchHeader header = *storage::parse_batch_header(batch.view());
      std::string& shape = list.emplace_back();
      for (Offset at = header.base_offset; at < header.end_offset(); at += 1) {
        shape += all.contains(at) ? all.at(at)[0] : '.';
      }
      if (header.control()) shape += " marker";
      if (header.producer_id >= 0) shape += fmt::format(" {}:{}", header.producer_id, header.base_sequence);
    }
    return list;
  }

  storage::DecompressionBudget budget_;
  storage::Batches log_;
  Offset end_;
  bool found_tombstones_ = false;
};

TEST_F(Rewriting, ABatchReachesBackOverRemovedOffsetsAndEndsWithARecord) {
  for (const char* keys : {"aa", "abca", "a", "-", "ca"}) write(keys);
  clean();
  EXPECT_THAT(shapes(), ElementsAre("...b", "...-", "ca"));
}

TEST_F(Rewriting, ATombstoneStaysUntilItHasExpired) {
  write("abcAB");
  clean();
  EXPECT_THAT(shapes(), ElementsAre("..cAB"));
  clean({.dirty_from = end_, .tombstones_before = Offset(4)});
  EXPECT_THAT(shapes(), ElementsAre("..c.B"));
  clean({.dirty_from = end_, .tombstones_before = end_});
  EXPECT_THAT(shapes(), ElementsAre("..c", ".."));
}

TEST_F(Rewriting, TheLastFiveBatchesOfAProducerKeepTheirSequencesWhileTheyMayBeRetried) {
  for (const char* keys : {"ba", "a", "ca", "a", "a", "aa", "a"}) write(keys, 7);
  write("a", 8);
  clean();
  EXPECT_THAT(shapes(), ElementsAre("b", "..", "c. 7:3", ". 7:5", ". 7:6", ".. 7:7", ". 7:9", "a 8:10"));
  clean({.dirty_from = end_, .producers_from = end_});
  EXPECT_THAT(shapes(), ElementsAre("b", "..c", "......a"));
}

TEST_F(Rewriting, AMarkerGoesAndReplacesNoRecordThatHasItsKey) {
  write("a", 7, storage::kTransactionalBit);
  write("a", 7, storage::kTransactionalBit | storage::kControlBit);
  write("b", 7, storage::kTransactionalBit);
  clean();
  EXPECT_THAT(shapes(), ElementsAre("a", ".b"));
}

TEST_F(Rewriting, TheLastTombstoneOutlivesItsExpiryAndGetsAnotherOneOnceARecordFollows) {
  write("abAB");
  clean({.dirty_end = end_});
  clean({.dirty_from = end_, .tombstones_before = end_, .dirty_end = end_});
  EXPECT_THAT(shapes(), ElementsAre("...B"));
  EXPECT_FALSE(found_tombstones_) << "an idle partition needs no further pass";
  write("c");
  clean({.dirty_from = Offset(4), .dirty_end = end_});
  EXPECT_TRUE(found_tombstones_);
  clean({.dirty_from = end_, .tombstones_before = end_, .dirty_end = end_});
  EXPECT_THAT(shapes(), ElementsAre("....c"));
}

TEST_F(Rewriting, TheLastMarkerStaysWithoutItsProducerUntilARecordFollows) {
  write("aab", 7, storage::kTransactionalBit);
  for (const int producer : {7, 8}) write("m", producer, storage::kTransactionalBit | storage::kControlBit);
  const Offset reached = clean({.dirty_end = end_}, 1);  // with a full map
  EXPECT_THAT(shapes(), ElementsAre(".ab", ".", ". marker"));
  clean({.dirty_from = reached, .dirty_end = end_});
  EXPECT_THAT(shapes(), ElementsAre(".ab", ".", ". marker"));
  write("c");
  clean({.dirty_from = Offset(5), .dirty_end = end_});
  EXPECT_THAT(shapes(), ElementsAre(".ab", "..c"));
}

TEST_F(Rewriting, AFullMapEndsThePassWithinABatch) {
  write("ababcacc");
  EXPECT_EQ(clean({}, 2), Offset(4));
  EXPECT_THAT(shapes(), ElementsAre("..abcacc"));
  EXPECT_EQ(clean({.dirty_from = Offset(4)}, 2), end_);
  EXPECT_THAT(shapes(), ElementsAre("...b.a.c"));
}

TEST_F(Rewriting, EmptyBatchesCoverAGapThatIsTooLongForOne) {
  end_ = Offset(5'000'000'000);
  write("a");
  const auto before = records();
  clean();
  EXPECT_EQ(log_.size(), 4u);
  EXPECT_EQ(records(), before);
}

TEST_F(Rewriting, WritesTheGoldenBytes) {
  write("aba");
  write("aa", 7);
  write("A");
  clean();
  std::string bytes;
  for (const SharedBytes& batch : log_) bytes += batch.view();
  EXPECT_EQ(hex_of(bytes), hex_of(read_golden("storage/cleaned_segment")));
}

TEST_F(Rewriting, PassesOfAnySizeLeaveExactlyTheNewestRecordOfEachKeyUnchanged) {
  std::mt19937_64 random(test_seed());
  constexpr std::string_view kLetters = "aaaabbcdefghijklmnopABCDEF-";
  Offset clean_end;
  for (int round = 0; round < 40; ++round) {
    for (std::uint64_t batches = 1 + random() % 8; batches > 0; --batches) {
      std::string keys(1 + random() % 9, ' ');
      for (char& key : keys) key = kLetters[random() % kLetters.size()];
      const auto producer = static_cast<std::int64_t>(random() % 3) - 1;
      write(keys, producer,
            random() % 5 | (random() & storage::kLogAppendTimeBit) | (producer == 1 ? storage::kTransactionalBit : 0));
    }
    const Offset expired(random() % (clean_end.value() + 1));
    auto expected = records();
    std::map<int, Offset> newest;
    for (const auto& [offset, record] : expected) newest[std::tolower(record[0])] = offset;
    std::erase_if(expected, [&](const auto& each) {
      const char letter = each.second[0];
      return letter != '-' &&
             (newest[std::tolower(letter)] != each.first || (std::isupper(letter) && each.first < expired));
    });
    while (clean_end < end_) {
      const Offset reached = clean({clean_end, expired, Offset(random() % end_.value()), end_}, 1 + random() % 20);
      ASSERT_GT(reached, std::exchange(clean_end, reached));
    }
    ASSERT_EQ(records(), expected);
  }
}

}  // namespace
}  // namespace walrus::cleaner
