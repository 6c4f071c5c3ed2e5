#include "mirror/message_set.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <tuple>
#include <vector>
#include <zlib.h>

#include "storage/plain_batch.h"
#include "tests/fakes/compressed_batch.h"
#include "tests/fakes/test_seed.h"

namespace walrus::mirror {
namespace {

/// Offset, time, key and value.
using OldRecords =
    std::vector<std::tuple<std::uint64_t, std::int64_t, std::optional<std::string>, std::optional<std::string>>>;

template <class Number>
std::string big_endian(Number number) {
  std::string bytes(sizeof number, '\0');
  store_big(bytes.data(), number);
  return bytes;
}

std::string old_message(char magic, char attributes, const OldRecords::value_type& record) {
  const auto nullable = [](const std::optional<std::string>& bytes) {
    return bytes ? big_endian(static_cast<std::uint32_t>(bytes->size())) + *bytes : big_endian(UINT32_MAX);
  };
  const auto& [offset, time, key, value] = record;
  const std::string body = std::string{magic, attributes} +
                           (magic == 1 ? big_endian(static_cast<std::uint64_t>(time)) : "") + nullable(key) +
                           nullable(value);
  const auto crc = static_cast<std::uint32_t>(crc32_z(0, reinterpret_cast<const Bytef*>(body.data()), body.size()));
  return big_endian(offset) + nullable(big_endian(crc) + body);
}

Result<OldRecords> read_old_messages(std::string_view bytes) {
  OldRecords records;
  while (!bytes.empty()) {
    WALRUS_ASSIGN(std::string batch, take_old_messages(bytes));
    WALRUS_TRY(storage::check_batch(batch));
    storage::DecompressionBudget budget;
    WALRUS_ASSIGN(const SharedBytes plain, storage::plain(SharedBytes(std::move(batch)), budget));
    storage::BatchReader reader(plain.view());
    while (const auto record = reader.next().value()) {
      records.emplace_back(record->offset.value(), record->timestamp_ms, record->key,
                           record->null_value ? std::nullopt : std::optional<std::string>(record->value));
    }
  }
  return records;
}

/// Appends some records as single messages, or in one wrapper.
void add_old_messages(std::mt19937_64& random, std::string& bytes, OldRecords& records) {
  const auto magic = static_cast<char>(random() % 2);
  const auto codec = static_cast<storage::Codec>(random() % 4);
  const bool has_append_time = magic == 1 && random() % 3 == 0;
  const auto attributes =
      static_cast<char>(std::to_underlying(codec) | (has_append_time ? storage::kLogAppendTimeBit : 0));
  const bool is_wrapped = codec != storage::Codec::kNone;
  const std::uint64_t base = records.empty() ? 0 : std::get<0>(records.back()) + 1;
  const auto append_time = static_cast<std::int64_t>(random() % 1'000);
  std::string messages;
  for (std::uint64_t offset = base + random() % 3, count = 1 + random() % 4; count > 0;
       --count, offset += 1 + random() % 2) {
    const auto bytes_or_null = [&] {
      return random() % 4 == 0 ? std::nullopt : std::optional(std::to_string(random()));
    };
    const std::int64_t time = magic == 0 ? -1 : static_cast<std::int64_t>(random() % 1'000);
    auto written = records.emplace_back(offset, has_append_time ? append_time : time, bytes_or_null(), bytes_or_null());
    if (is_wrapped) std::get<1>(written) = time;
    if (is_wrapped && magic == 1) std::get<0>(written) -= base;
    messages += old_message(magic, is_wrapped ? '\0' : attributes, written);
  }
  bytes += is_wrapped
               ? old_message(magic, attributes,
                             {std::get<0>(records.back()), append_time, std::nullopt, compressed(messages, codec)})
               : messages;
}

TEST(MessageSet, KeepsOffsetsTimesKeysAndValuesOfBothFormatsInEveryCodec) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 100; ++round) {
    std::string bytes;
    OldRecords records;
    for (int i = 0; i < 10; ++i) add_old_messages(random, bytes, records);
    ASSERT_EQ(read_old_messages(bytes).value(), records);
  }
}

TEST(MessageSet, ReadsTheLz4FramesOfFormat0WithTheirWrongChecksum) {
  const OldRecords records{{7, -1, "key", "value"}};
  std::string frame = lz4(old_message(0, 0, records[0]), LZ4F_blockIndependent);
  ASSERT_EQ(frame.substr(4, 3), "\x60\x40\x82");
  frame[6] = '\x1a';
  EXPECT_EQ(read_old_messages(old_message(0, 3, {7, -1, std::nullopt, frame})).value(), records);
}

TEST(MessageSet, NoticesEachFlippedBitButThoseOfTheOffset) {
  const std::string message = old_message(1, 0, {7, 1'000, "key", "value"});
  for (std::size_t bit = 64; bit < 8 * message.size(); ++bit) {
    std::string damaged = message;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << bit % 8));
    EXPECT_FALSE(read_old_messages(damaged)) << bit;
  }
}

}  // namespace
}  // namespace walrus::mirror
