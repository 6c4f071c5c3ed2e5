#include "storage/checked_batch.h"

#include <gtest/gtest.h>

#include <random>

#include "storage/plain_batch.h"
#include "tests/fakes/compressed_batch.h"
#include "tests/fakes/test_seed.h"
#include "tests/golden/read_golden.h"

namespace walrus::storage {
namespace {

constexpr std::int64_t kNow = 1'700'000'000'000;
constexpr Codec kCodecs[] = {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd};

ErrorCode refusal(std::string_view batch, const BatchRules& rules = {}) {
  const auto checked = CheckedBatch::check(batch, rules);
  EXPECT_FALSE(checked);
  return checked ? ErrorCode::kNotFound : checked.error().code;
}

/// The batch with other fields in its header, and a right CRC.
std::string with_header(std::string batch, auto change) {
  BatchHeader header = parse_batch_header(batch).value();
  change(header);
  store_batch_header(batch, header);
  return batch;
}

std::string small_batch() {
  BatchBuilder builder;
  builder.add("k", "v", {}, kNow);
  builder.add("k2", std::nullopt, {}, kNow + 500);
  builder.add("k3", "v3", {}, kNow + 100);
  return builder.finish(Offset(0));
}

/// Values from empty to longer than the window through which compressed batches are checked.
std::string random_batch(std::mt19937_64& random) {
  BatchBuilder builder;
  const auto count = 1 + random() % 20;
  for (std::uint64_t i = 0; i < count; ++i) {
    std::string value(random() % 8 == 0 ? random() % 200'000 : random() % 2'000, static_cast<char>('a' + i));
    for (std::size_t at = 0; at < value.size(); at += 1 + random() % 40) value[at] = static_cast<char>(random());
    const RecordHeader headers[] = {{"name", std::string_view(value).substr(0, 9)},
                                    {.key = "", .value = "", .null_value = true}};
    const bool deletes = random() % 4 == 0;
    builder.add(random() % 2 == 0 ? std::optional<std::string_view>("key") : std::nullopt,
                deletes ? std::nullopt : std::optional<std::string_view>(value), std::span(headers, random() % 3),
                kNow + static_cast<std::int64_t>(random() % 10'000));
  }
  return builder.finish(Offset(0));
}

TEST(CheckedBatch, RandomBatchesOfEveryCodecAreAcceptedAndReadBackPlain) {
  std::mt19937_64 random(test_seed());
  DecompressionBudget budget;
  for (int round = 0; round < 40; ++round) {
    const std::string original = random_batch(random);
    for (const Codec codec : kCodecs) {
      const std::string sent = compressed_batch(original, codec);
      const auto checked = CheckedBatch::check(sent, {});
      ASSERT_TRUE(checked) << static_cast<int>(codec) << ": " << checked.error().message();
      EXPECT_EQ(checked->bytes(), sent);
      EXPECT_EQ(plain(SharedBytes(sent), budget).value().view(), original) << static_cast<int>(codec);
    }
    const std::string framed =
        with_records(original, Codec::kSnappy, framed_snappy(std::string_view(original).substr(kBatchHeaderBytes)));
    ASSERT_TRUE(CheckedBatch::check(framed, {}));
    EXPECT_EQ(plain(SharedBytes(framed), budget).value().view(), original);
  }
  EXPECT_EQ(budget.used(), 0u);
}

TEST(CheckedBatch, WhatClientsOfKafkaSendIsAccepted) {
  DecompressionBudget budget;
  const std::string expected = read_golden("kafka/batch_none_java").substr(kBatchHeaderBytes);
  for (const std::string codec : {"none", "gzip", "snappy", "lz4", "zstd"}) {
    for (const std::string client : {"java", "librdkafka"}) {
      SCOPED_TRACE(codec + " " + client);
      const std::string sent = read_golden("kafka/batch_" + codec + "_" + client);
      const auto checked = CheckedBatch::check(sent, {.needs_keys = client == "librdkafka"});
      ASSERT_TRUE(checked) << checked.error().message();
      EXPECT_EQ(checked->bytes(), sent);
      const auto readable = plain(SharedBytes(sent), budget);
      ASSERT_TRUE(readable) << readable.error().message();
      if (client == "java") EXPECT_EQ(readable->view().substr(kBatchHeaderBytes), expected);
      BatchReader reader(readable->view());
      for (std::uint32_t number = 1; number <= checked->header().records; ++number) {
        const auto record = reader.next().value();
        ASSERT_TRUE(record);
        const std::string value = codec + " " + std::to_string(number);
        if (client == "librdkafka") EXPECT_TRUE(record->value.starts_with(value)) << record->value;
      }
      EXPECT_EQ(reader.next().value(), std::nullopt);
    }
  }
}

TEST(CheckedBatch, Lz4BlocksThatDependOnEachOtherAreRefused) {
  BatchBuilder builder;
  builder.add("k", std::string(200'000, 'x'), {}, kNow);  // several blocks
  const std::string plain = builder.finish(Offset(0));
  const std::string_view records = std::string_view(plain).substr(kBatchHeaderBytes);
  EXPECT_TRUE(CheckedBatch::check(with_records(plain, Codec::kLz4, lz4(records, LZ4F_blockIndependent)), {}));
  EXPECT_EQ(refusal(with_records(plain, Codec::kLz4, lz4(records, LZ4F_blockLinked))), ErrorCode::kInvalidArgument);
}

TEST(CheckedBatch, FramingThatSomeConsumersCannotReadIsRefusedButStaysReadableWhereItIsStored) {
  const std::string whole = small_batch();
  const std::string_view records = std::string_view(whole).substr(kBatchHeaderBytes);
  const std::string skipped_frame("\x50\x2a\x4d\x18\x20\0\0\0", 8);
  std::string old_snappy = framed_snappy(records);
  old_snappy[11] = 0;
  const auto in_two = [&](Codec codec) {
    return compressed(records.substr(0, 9), codec) + compressed(records.substr(9), codec);
  };
  const std::pair<Codec, std::string> framings[] = {
      {Codec::kLz4, in_two(Codec::kLz4)},
      {Codec::kLz4, skipped_frame + std::string(0x20, 'x') + compressed(records, Codec::kLz4)},
      {Codec::kGzip, in_two(Codec::kGzip)},
      {Codec::kSnappy, old_snappy}};
  DecompressionBudget budget;
  for (const auto& [codec, bytes] : framings) {
    const std::string batch = with_records(whole, codec, bytes);
    EXPECT_EQ(refusal(batch), ErrorCode::kInvalidArgument) << static_cast<int>(codec);
    EXPECT_TRUE(plain(SharedBytes(batch), budget)) << static_cast<int>(codec);
  }
}

TEST(CheckedBatch, ALengthHasAtMostFiveBytes) {
  const std::string whole = small_batch();
  const auto padded = [&](std::size_t bytes) {
    std::string records = whole.substr(kBatchHeaderBytes);
    records[0] = static_cast<char>(records[0] | 0x80);
    records.insert(1, std::string(bytes - 2, '\x80') + '\0');
    return with_records(whole, Codec::kNone, records);
  };
  EXPECT_TRUE(CheckedBatch::check(padded(5), {}));
  EXPECT_EQ(refusal(padded(6)), ErrorCode::kCorrupt);
}

TEST(CheckedBatch, AProducerNeedsASequence) {
  const auto without = [](BatchHeader& header) { header.producer_id = header.producer_epoch = 1; };
  EXPECT_EQ(refusal(with_header(small_batch(), without)), ErrorCode::kInvalidArgument);
}

TEST(CheckedBatch, IsGivenUpWhenItInflatesBeyondTheBudget) {
  BatchBuilder builder;
  builder.add(std::string(limits::kMiB, 'x'), kNow);
  const std::string batch = compressed_batch(builder.finish(Offset(0)), Codec::kZstd);
  std::uint64_t budget = limits::kMiB + limits::kMiB / 2;
  EXPECT_TRUE(CheckedBatch::check(batch, {}, budget));
  EXPECT_EQ(CheckedBatch::check(batch, {}, budget).error().code, ErrorCode::kOverloaded);
  EXPECT_EQ(budget, 0u);
}

TEST(CheckedBatch, AWrongGreatestTimestampIsPutRight) {
  for (const Codec codec : kCodecs) {
    const std::string right = compressed_batch(small_batch(), codec);
    for (const std::int64_t said : {std::int64_t{-1}, kNow, kNow + 1'000'000}) {
      const auto checked =
          CheckedBatch::check(with_header(right, [&](BatchHeader& header) { header.max_timestamp_ms = said; }), {});
      ASSERT_TRUE(checked);
      EXPECT_EQ(checked->header().max_timestamp_ms, kNow + 500);
      EXPECT_EQ(checked->bytes(), right);
      EXPECT_EQ(checked->header().crc, check_batch(right)->crc);
    }
  }
}

TEST(CheckedBatch, TheTopicsTimeReplacesThatOfTheProducer) {
  const auto checked = CheckedBatch::check(small_batch(), {.latest_ms = 0, .append_time_ms = 42});
  ASSERT_TRUE(checked);
  const auto header = check_batch(checked->bytes());
  ASSERT_TRUE(header);
  EXPECT_EQ(header->first_timestamp_ms, 42);
  EXPECT_EQ(header->max_timestamp_ms, 42);
  BatchReader reader(checked->bytes());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reader.next().value()->timestamp_ms, 42);
}

TEST(CheckedBatch, WhatAClientMustNotWriteIsRefused) {
  const std::string good = small_batch();
  const auto with_attribute = [&](std::uint16_t bit) {
    return with_header(good, [bit](BatchHeader& header) { header.attributes |= bit; });
  };
  EXPECT_EQ(refusal(with_attribute(kControlBit)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(with_attribute(kTransactionalBit)), ErrorCode::kInvalidArgument);  // the batch has no producer
  EXPECT_EQ(refusal(with_attribute(kLogAppendTimeBit)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(with_attribute(5)), ErrorCode::kUnsupported) << "no such codec";
  EXPECT_EQ(refusal(with_header(good, [](BatchHeader& header) { header.base_offset = Offset(1); })),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal(good, {.latest_ms = kNow + 499}), ErrorCode::kInvalidTimestamp);
  EXPECT_TRUE(CheckedBatch::check(good, {.needs_keys = true, .latest_ms = kNow + 500}));
  BatchBuilder without_key;
  without_key.add("v", kNow);
  EXPECT_EQ(refusal(without_key.finish(Offset(0)), {.needs_keys = true}), ErrorCode::kInvalidArgument);
}

TEST(CheckedBatch, ListsExactlyItsInvalidRecords) {
  std::mt19937_64 random(test_seed());
  for (const Codec codec : kCodecs) {
    BatchBuilder builder;
    std::vector<std::uint32_t> expected;
    bool any_late = false;
    for (std::uint32_t index = 0; index < 200; ++index) {
      const bool keyless = index == 7 || random() % 10 == 0;
      const bool late = random() % 200 == 0;
      builder.add(keyless ? std::nullopt : std::optional<std::string_view>("k"), "v", {}, late ? kNow + 1 : kNow);
      if (keyless || late) expected.push_back(index);
      any_late = any_late || (late && !keyless);
    }
    const std::string batch = compressed_batch(builder.finish(Offset(0)), codec);
    for (const std::size_t max_count : {std::size_t{200}, std::size_t{1}}) {
      InvalidRecords invalid{.max_count = max_count};
      std::uint64_t budget = limits::kMiB;
      const auto checked = CheckedBatch::check(batch, {.needs_keys = true, .latest_ms = kNow}, budget, &invalid);
      ASSERT_FALSE(checked);
      EXPECT_EQ(checked.error().code, any_late ? ErrorCode::kInvalidTimestamp : ErrorCode::kInvalidArgument);
      std::vector<std::uint32_t> listed;
      for (const InvalidRecords::Record& record : invalid.listed) listed.push_back(record.index);
      expected.resize(std::min(expected.size(), max_count));
      EXPECT_EQ(listed, expected);
      EXPECT_NE(invalid.listed.at(0).reason, "");
    }
  }
}

TEST(CheckedBatch, CountsThatDoNotFitAreCorrupt) {
  for (const Codec codec : kCodecs) {
    const std::string good = compressed_batch(small_batch(), codec);
    const auto with_counts = [&](std::uint32_t records, std::uint32_t last_delta) {
      return with_header(good, [=](BatchHeader& header) {
        header.records = records;
        header.last_offset_delta = last_delta;
      });
    };
    EXPECT_EQ(refusal(with_counts(3, 3)), ErrorCode::kCorrupt) << "an offset without a record";
    EXPECT_EQ(refusal(with_counts(2, 1)), ErrorCode::kCorrupt) << "one record more than it says";
    EXPECT_EQ(refusal(with_counts(4, 3)), ErrorCode::kCorrupt) << "one less";
    EXPECT_EQ(refusal(with_counts(0, 0)), ErrorCode::kCorrupt);
  }
  EXPECT_EQ(refusal(small_batch() + small_batch()), ErrorCode::kCorrupt) << "two batches";
}

TEST(CheckedBatch, DamagedCompressedRecordsAreRefusedOrReadWhole) {
  DecompressionBudget budget;
  std::size_t refused = 0;
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const std::string good = compressed_batch(small_batch(), codec);
    for (std::size_t at = kBatchHeaderBytes; at < good.size(); ++at) {
      const std::string records = good.substr(kBatchHeaderBytes);
      std::string changed = records;
      changed[at - kBatchHeaderBytes] ^= 0x11;
      for (const std::string& bad : {changed, records.substr(0, at - kBatchHeaderBytes)}) {
        const std::string batch = with_records(small_batch(), codec, bad);
        if (CheckedBatch::check(batch, {})) {
          const auto readable = plain(SharedBytes(batch), budget);
          ASSERT_TRUE(readable) << readable.error().message();
          BatchReader reader(readable->view());
          for (int i = 0; i < 4; ++i) ASSERT_TRUE(reader.next());
        } else {
          ++refused;
        }
      }
    }
  }
  EXPECT_GT(refused, 100u);
}

TEST(CheckedBatch, ABatchThatInflatesTooFarIsTooLarge) {
  BatchBuilder builder;
  const std::string value(limits::kMaxDecompressedBatchBytes / 3, 'x');
  for (int i = 0; i < 3; ++i) builder.add(value, kNow);
  const std::string large = builder.finish(Offset(0));
  for (const Codec codec : kCodecs) EXPECT_EQ(refusal(compressed_batch(large, codec)), ErrorCode::kTooLarge);
  DecompressionBudget budget;
  EXPECT_EQ(plain(SharedBytes(compressed_batch(large, Codec::kZstd)), budget).error().code, ErrorCode::kTooLarge);
}

TEST(CheckedBatch, ARecordThatIsLargerThanAllowedIsTooLarge) {
  BatchBuilder builder;
  const RecordHeader headers[] = {{"name", "four"}};
  builder.add("key", std::string(100'000, 'x'), headers, kNow);
  const std::string batch = compressed_batch(builder.finish(Offset(0)), Codec::kZstd);
  EXPECT_TRUE(CheckedBatch::check(batch, {.max_record_bytes = 100'011}));
  EXPECT_EQ(refusal(batch, {.max_record_bytes = 100'010}), ErrorCode::kTooLarge);
}

TEST(PlainBatch, IsTheSameBatchWhenItIsPlain) {
  DecompressionBudget budget;
  const SharedBytes batch(small_batch());
  EXPECT_EQ(plain(batch, budget).value().data(), batch.data());
}

TEST(PlainBatch, KeepsItsOffsetsAndHolesAndProducer) {
  BatchBuilder builder;
  builder.set_producer(7, 1, 30);
  builder.leave_out(3);
  builder.add("a", kNow);
  builder.leave_out(2);
  const std::string with_holes = builder.finish(Offset(50));
  DecompressionBudget budget;
  EXPECT_EQ(plain(SharedBytes(compressed_batch(with_holes, Codec::kLz4)), budget).value().view(), with_holes);
}

TEST(PlainBatch, AControlBatchHasNoRecordForReaders) {
  std::string marker = with_header(small_batch(), [](BatchHeader& header) { header.attributes |= kControlBit; });
  set_base_offset(marker, Offset(9));
  DecompressionBudget budget;
  const auto readable = plain(SharedBytes(marker), budget);
  ASSERT_TRUE(readable);
  const auto header = check_batch(readable->view());
  ASSERT_TRUE(header);
  EXPECT_FALSE(header->control());
  EXPECT_EQ(header->base_offset, Offset(9));
  EXPECT_EQ(header->end_offset(), Offset(12));
  EXPECT_EQ(BatchReader(readable->view()).next().value(), std::nullopt);
}

TEST(PlainBatch, TheBudgetBoundsWhatIsDecompressedAtATime) {
  BatchBuilder builder;
  builder.add(std::string(600'000, 'x'), kNow);
  const SharedBytes batch(compressed_batch(builder.finish(Offset(0)), Codec::kZstd));
  DecompressionBudget budget(1'000'000);
  auto first = plain(batch, budget);
  ASSERT_TRUE(first);
  EXPECT_EQ(budget.used(), first->size());
  EXPECT_EQ(plain(batch, budget).error().code, ErrorCode::kOverloaded);
  EXPECT_TRUE(plain(SharedBytes(compressed_batch(small_batch(), Codec::kZstd)), budget)) << "a small one always fits";
  first = SharedBytes();
  const auto some = plain(Batches{batch, batch, batch}, budget);
  ASSERT_TRUE(some);
  EXPECT_EQ(some->size(), 1u) << "the next read goes on behind it";
}

}  // namespace
}  // namespace walrus::storage
