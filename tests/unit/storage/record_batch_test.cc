#include "storage/record_batch.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <new>
#include <random>

#include "tests/unit/storage/golden.h"

namespace walrus::storage {
namespace {

constexpr std::int64_t kTime = 1'700'000'000'000;

struct OwnedRecord {
  std::optional<std::string> key;
  std::string value;
  std::int64_t timestamp_ms;
};

std::vector<OwnedRecord> read_all(std::string_view batch) {
  std::vector<OwnedRecord> records;
  BatchReader reader(batch);
  std::uint64_t expected = reader.header().base_offset.value();
  while (true) {
    auto next = reader.next();
    EXPECT_TRUE(next) << next.error().message();
    if (!next || !*next) return records;
    EXPECT_EQ((*next)->offset, Offset(expected++));
    std::optional<std::string> key;
    if ((*next)->key) key.emplace(*(*next)->key);
    records.push_back({key, std::string((*next)->value), (*next)->timestamp_ms});
  }
}

std::string three_records() {
  BatchBuilder builder;
  const RecordHeader headers[] = {{"a", "1"}, {"empty", ""}};
  builder.set_producer(4242, 3, 17);
  builder.add("k", "v1", headers, kTime);
  builder.add(std::string(200, 'x'), kTime + 250);
  builder.add("", "", {}, kTime - 1000);
  return builder.finish(Offset(1'000'000'007));
}

TEST(RecordBatch, WritesTheBytesOfThePublicFormat) {
  BatchBuilder builder;
  builder.add("hello", kTime);
  EXPECT_EQ(builder.finish(Offset(7)), test::read_golden("batch_one_put"));
  EXPECT_EQ(three_records(), test::read_golden("batch_three_records"));
}

TEST(RecordBatch, ReadsBackWhatTheHeaderSays) {
  const std::string batch = three_records();
  const auto header = check_batch(batch);
  ASSERT_TRUE(header) << header.error().message();
  EXPECT_EQ(header->base_offset, Offset(1'000'000'007));
  EXPECT_EQ(header->end_offset(), Offset(1'000'000'010));
  EXPECT_EQ(header->size, batch.size());
  EXPECT_EQ(header->records, 3u);
  EXPECT_EQ(header->first_timestamp_ms, kTime);
  EXPECT_EQ(header->max_timestamp_ms, kTime + 250);
  EXPECT_EQ(header->producer_id, 4242);
  EXPECT_EQ(header->producer_epoch, 3);
  EXPECT_EQ(header->base_sequence, 17);

  const auto records = read_all(batch);
  ASSERT_EQ(records.size(), 3u);
  EXPECT_EQ(records[0].key, "k");
  EXPECT_EQ(records[0].value, "v1");
  EXPECT_EQ(records[1].key, std::nullopt);
  EXPECT_EQ(records[1].value, std::string(200, 'x'));
  EXPECT_EQ(records[2].key, "");
  EXPECT_EQ(records[2].timestamp_ms, kTime - 1000);
}

TEST(RecordBatch, BaseOffsetCanBeSetWithoutANewCrc) {
  std::string batch = three_records();
  set_base_offset(batch, Offset(5));
  const auto header = check_batch(batch);
  ASSERT_TRUE(header) << header.error().message();
  EXPECT_EQ(header->base_offset, Offset(5));
}

TEST(RecordBatch, FinishedSharedIsTheSameAndTheBuilderBeginsAnew) {
  BatchBuilder shared;
  BatchBuilder plain;
  SharedBytes first;
  for (const std::size_t size : {100, 5'000, 100}) {  // copied, handed over, copied
    shared.add(std::string(size, 'v'), kTime);
    plain.add(std::string(size, 'v'), kTime);
    const SharedBytes batch = shared.finish_shared(Offset(3));
    if (first.empty()) first = batch;
    EXPECT_EQ(batch.view(), plain.finish(Offset(3)));
    EXPECT_TRUE(shared.empty());
  }
  EXPECT_EQ(read_all(first.view()).front().value, std::string(100, 'v')) << "what comes later does not touch it";
  shared.set_producer(1, 2, 3);
  shared.add("dropped", kTime + 1);
  shared.clear();
  shared.add("kept", kTime);
  plain.add("kept", kTime);
  EXPECT_EQ(shared.finish_shared(Offset(9)).view(), plain.finish(Offset(9)));
}

TEST(RecordBatch, BuilderIsEmptyAfterFinishAndForgetsTheProducer) {
  BatchBuilder builder;
  EXPECT_TRUE(builder.empty());
  builder.set_producer(1, 2, 3);
  builder.add("first", kTime);
  EXPECT_EQ(builder.records(), 1u);
  const std::string first = builder.finish(Offset(0));
  EXPECT_EQ(first.size(), kBatchHeaderBytes + 12);
  EXPECT_TRUE(builder.empty());
  EXPECT_EQ(builder.bytes(), 0u);

  builder.add("second", kTime + 5);
  const std::string second = builder.finish(Offset(1));
  EXPECT_EQ(read_all(second).at(0).value, "second");
  EXPECT_EQ(parse_batch_header(second)->first_timestamp_ms, kTime + 5);
  EXPECT_EQ(parse_batch_header(second)->producer_id, -1);
}

TEST(RecordBatch, RandomRecordsSurviveTheRoundTrip) {
  const auto seed = std::random_device{}();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  BatchBuilder builder;
  for (int round = 0; round < 200; ++round) {
    std::vector<OwnedRecord> written;
    const auto count = 1 + random() % 50;
    for (std::uint64_t i = 0; i < count; ++i) {
      OwnedRecord record;
      if (random() % 2 == 0) record.key.emplace(random() % 20, 'k');
      record.value.resize(random() % 300);
      for (char& c : record.value) c = static_cast<char>(random());
      record.timestamp_ms = random() % 10 == 0 ? static_cast<std::int64_t>(random()) : kTime + static_cast<int>(i);
      std::vector<RecordHeader> headers(random() % 3, RecordHeader{"name", "value"});
      builder.add(record.key, record.value, headers, record.timestamp_ms);
      written.push_back(std::move(record));
    }
    const std::size_t announced = builder.bytes();
    const std::string batch = builder.finish(Offset(random() >> 2));
    EXPECT_EQ(announced, batch.size());
    ASSERT_TRUE(check_batch(batch));
    const auto read = read_all(batch);
    ASSERT_EQ(read.size(), written.size());
    for (std::size_t i = 0; i < read.size(); ++i) {
      EXPECT_EQ(read[i].key, written[i].key);
      EXPECT_EQ(read[i].value, written[i].value);
      EXPECT_EQ(read[i].timestamp_ms, written[i].timestamp_ms);
    }
  }
}

TEST(RecordBatch, EveryFlippedBitAfterTheLeaderEpochIsFound) {
  const std::string good = three_records();
  for (std::size_t byte = 16; byte < good.size(); ++byte) {
    for (int bit = 0; bit < 8; ++bit) {
      std::string bad = good;
      bad[byte] = static_cast<char>(bad[byte] ^ (1 << bit));
      EXPECT_FALSE(check_batch(bad)) << "byte " << byte << " bit " << bit;
    }
  }
}

TEST(RecordBatch, NoPrefixOfABatchIsABatch) {
  const std::string good = three_records();
  for (std::size_t size = 0; size < good.size(); ++size) {
    const auto header = check_batch(std::string_view(good).substr(0, size));
    ASSERT_FALSE(header) << size;
    EXPECT_EQ(header.error().code, ErrorCode::kCorrupt);
  }
  EXPECT_FALSE(check_batch(good + "x"));
  EXPECT_TRUE(parse_batch_header(good + "x"));
}

TEST(RecordBatch, ImpossibleHeadersAreRefused) {
  const std::string good = three_records();
  const auto with = [&](std::size_t at, std::uint32_t value) {
    std::string bad = good;
    store_big(bad.data() + at, value);
    return parse_batch_header(bad).has_value();
  };
  EXPECT_TRUE(with(12, 99));          // leader epoch: any
  EXPECT_FALSE(with(0, 0xffffffff));  // a negative base offset
  EXPECT_FALSE(with(8, 10));          // shorter than a header
  EXPECT_FALSE(with(8, 0xffffffff));
  EXPECT_TRUE(with(57, 0));   // all records were removed
  EXPECT_TRUE(with(57, 2));   // one record was removed
  EXPECT_FALSE(with(57, 4));  // more records than offsets
  EXPECT_FALSE(with(57, 50));
  EXPECT_FALSE(with(23, 0xffffffff));
  EXPECT_FALSE(with(23, 1));  // fewer offsets than records
}

TEST(RecordBatch, OffsetsLeftOutAreCoveredByTheBatch) {
  BatchBuilder builder;
  builder.leave_out(2);
  builder.add("a", kTime);
  builder.leave_out(3);
  builder.add("b", kTime);
  builder.leave_out(1);
  const std::string batch = builder.finish(Offset(10));
  const auto header = check_batch(batch);
  ASSERT_TRUE(header) << header.error().message();
  EXPECT_EQ(header->records, 2u);
  EXPECT_EQ(header->end_offset(), Offset(18));
  BatchReader reader(batch);
  EXPECT_EQ(reader.next().value()->offset, Offset(12));
  EXPECT_EQ(reader.next().value()->offset, Offset(16));
  EXPECT_EQ(reader.next().value(), std::nullopt);
}

TEST(RecordBatch, ABatchWithoutARecordIsReadToItsEnd) {
  BatchBuilder builder;
  builder.leave_out(5);
  const std::string batch = builder.finish(Offset(10));
  ASSERT_TRUE(check_batch(batch));
  BatchReader reader(batch);
  EXPECT_EQ(reader.header().end_offset(), Offset(15));
  EXPECT_EQ(reader.next().value(), std::nullopt);
}

TEST(RecordBatch, OffsetsThatDoNotGrowAreCorrupt) {
  BatchBuilder builder;
  for (const char* value : {"a", "b", "c"}) builder.add(value, kTime);
  std::string batch = builder.finish(Offset(0));
  char& second_delta = batch[kBatchHeaderBytes + 8 + 3];  // after the first record, and size, attributes and time
  ASSERT_EQ(second_delta, 2);                             // 1 in zig-zag
  for (const char delta : {0, 1, 6}) {                    // 0, -1, 3
    second_delta = delta;
    BatchReader reader(batch);
    ASSERT_TRUE(reader.next());
    EXPECT_FALSE(reader.next()) << int{delta};
  }
  second_delta = 4;  // 2, the same delta as the third record
  BatchReader reader(batch);
  ASSERT_TRUE(reader.next() && reader.next());
  EXPECT_FALSE(reader.next());
}

TEST(RecordBatch, APartOfABatchHasTheSameRecords) {
  BatchBuilder builder;
  const RecordHeader headers[] = {{"a", "1"}, {.key = "none", .value = "", .null_value = true}};
  builder.add("k0", "v0", {}, kTime);
  builder.add("k1", std::nullopt, headers, kTime + 7);
  builder.leave_out(2);
  builder.add(std::nullopt, "", {}, kTime - 3);
  builder.add("k5", "v5", {}, kTime);
  const SharedBytes batch(builder.finish(Offset(100)));
  const auto whole = cut(batch, Offset(0), Offset(1'000));
  ASSERT_TRUE(whole);
  EXPECT_EQ(whole->data(), batch.data()) << "no copy";

  const auto part = cut(batch, Offset(101), Offset(105));
  ASSERT_TRUE(part) << part.error().message();
  ASSERT_TRUE(check_batch(part->view()));
  BatchReader reader(part->view());
  EXPECT_EQ(reader.header().base_offset, Offset(101));
  EXPECT_EQ(reader.header().end_offset(), Offset(105));
  const auto deleted = reader.next().value();
  EXPECT_EQ(deleted->offset, Offset(101));
  EXPECT_EQ(deleted->timestamp_ms, kTime + 7);
  EXPECT_EQ(deleted->key, "k1");
  EXPECT_TRUE(deleted->null_value);
  EXPECT_TRUE(headers_of(*deleted).at(1).null_value);
  const auto empty = reader.next().value();
  EXPECT_EQ(empty->offset, Offset(104));
  EXPECT_EQ(empty->key, std::nullopt);
  EXPECT_FALSE(empty->null_value);
  EXPECT_EQ(reader.next().value(), std::nullopt);

  const auto hole = cut(batch, Offset(102), Offset(104));
  ASSERT_TRUE(hole);
  EXPECT_EQ(check_batch(hole->view())->records, 0u);
  EXPECT_EQ(check_batch(hole->view())->end_offset(), Offset(104));
  EXPECT_FALSE(cut(batch, Offset(106), Offset(107)));
}

TEST(RecordBatch, CompressedRecordsAreNotGuessedAt) {
  std::string batch = three_records();
  batch[22] = 4;  // zstd
  ASSERT_TRUE(parse_batch_header(batch));
  BatchReader reader(batch);
  const auto record = reader.next();
  ASSERT_FALSE(record);
  EXPECT_EQ(record.error().code, ErrorCode::kUnsupported);
}

TEST(RecordBatch, InsidesThatDoNotAddUpAreCorruptAndNeverReadPastTheEnd) {
  const std::string good = three_records();
  std::size_t refused = 0;
  for (std::size_t byte = kBatchHeaderBytes; byte < good.size(); ++byte) {
    for (const char value : {'\x00', '\x01', '\x7f', '\xff'}) {
      std::string bad = good;
      bad[byte] = value;
      BatchReader reader(bad);
      auto next = reader.next();
      while (next && *next) next = reader.next();
      if (!next) ++refused;
    }
  }
  EXPECT_GT(refused, 50u);
}

}  // namespace
}  // namespace walrus::storage
