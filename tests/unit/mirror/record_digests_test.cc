#include "mirror/record_digests.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <vector>

#include "storage/record_batch.h"
#include "tests/fakes/compressed_batch.h"
#include "tests/fakes/test_seed.h"

namespace walrus::mirror {
namespace {

using testing::HasSubstr;
using testing::Optional;

constexpr std::uint64_t kDigestedOffsets = 60;

Digests random_log(std::mt19937_64& random) {
  Digests log{.end = Offset(kDigestedOffsets)};
  for (std::uint64_t offset = 0; offset < kDigestedOffsets; ++offset) {
    log.records.push_back({Offset(offset), random() % 8, random(), random() % 5 == 0});
  }
  return log;
}

/// Keeps the newest record of each key before `dirty_end`, and of those the tombstones from `horizon` on.
Digests compacted_log(Digests log, std::uint64_t horizon, std::uint64_t dirty_end) {
  std::map<std::uint64_t, Offset> newest;
  for (const RecordDigest& record : log.records) {
    if (record.offset < Offset(dirty_end)) newest[record.key] = record.offset;
  }
  std::erase_if(log.records, [&](const RecordDigest& record) {
    if (record.offset >= Offset(dirty_end)) return false;
    return newest[record.key] != record.offset || (record.is_tombstone && record.offset < Offset(horizon));
  });
  log.is_compacted = true;
  return log;
}

std::optional<std::string> difference_between(const Digests& source, const Digests& copy, std::uint64_t split = 0) {
  RecordComparison comparison;
  comparison.add(source, copy, Offset(0), Offset(split));
  comparison.add(source, copy, Offset(split), source.end);
  return comparison.difference() ? comparison.difference() : comparison.unreplaced();
}

TEST(RecordComparison, NoticesAnyRecordThatIsMissingExtraOrChanged) {
  std::mt19937_64 random(test_seed());
  const Digests log = random_log(random);
  EXPECT_EQ(difference_between(log, log), std::nullopt);
  for (std::size_t at = 0; at < kDigestedOffsets; ++at) {
    const std::string offset = "offset " + std::to_string(at);
    Digests other = log;
    other.records[at].content ^= 1;
    EXPECT_THAT(difference_between(log, other, random() % kDigestedOffsets),
                Optional(HasSubstr(offset + " is not the")));
    other.records.erase(other.records.begin() + static_cast<std::ptrdiff_t>(at));
    EXPECT_THAT(difference_between(log, other), Optional(HasSubstr(offset + " is missing here")));
    EXPECT_THAT(difference_between(other, log), Optional(HasSubstr(offset + " is not at the source")));
  }
}

TEST(RecordComparison, AcceptsSidesThatHaveCompactedAtOtherTimes) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 500; ++round) {
    const Digests log = random_log(random);
    const auto compacted = [&] { return compacted_log(log, random() % kDigestedOffsets, random() % kDigestedOffsets); };
    ASSERT_EQ(difference_between(compacted(), compacted(), random() % kDigestedOffsets), std::nullopt);
  }
}

TEST(RecordComparison, NoticesALostValueAndADeletedKeyThatStays) {
  const Digests with_value{.records = {{Offset(3), 7, 1, false}}, .end = Offset(9), .is_compacted = true};
  const Digests empty{.end = Offset(9), .is_compacted = true};
  EXPECT_THAT(difference_between(with_value, empty), Optional(HasSubstr("offset 3 is missing here")));
  EXPECT_THAT(difference_between(empty, with_value), Optional(HasSubstr("offset 3 is not at the source")));
}

TEST(RecordComparison, SaysWhenItCannotFollowAllKeys) {
  std::mt19937_64 random(test_seed());
  RecordComparison comparison(/*max_keys=*/1);
  comparison.add(random_log(random), {.is_compacted = true}, Offset(0), Offset(kDigestedOffsets));
  EXPECT_TRUE(comparison.has_overflowed());
}

TEST(Digests, DependOnEachPartOfARecordAndNotOnTheCodec) {
  const auto digest = [](std::optional<std::string_view> key, std::optional<std::string_view> value,
                         std::vector<storage::RecordHeader> headers, std::int64_t time_ms,
                         storage::Codec codec = storage::Codec::kNone) {
    storage::BatchBuilder builder;
    builder.add(key, value, headers, time_ms);
    Digests digests;
    EXPECT_TRUE(digests.add(SharedBytes(compressed_batch(builder.finish(Offset(5)), codec))));
    return digests.records.at(0);
  };
  const RecordDigest plain = digest("", "", {}, 1);
  EXPECT_EQ(digest("", "", {}, 1, storage::Codec::kZstd), plain);
  for (const RecordDigest& other :
       {digest(std::nullopt, "", {}, 1), digest("k", "", {}, 1), digest("", std::nullopt, {}, 1),
        digest("", "v", {}, 1), digest("", "", {{"h", ""}}, 1), digest("", "", {}, 2)}) {
    EXPECT_NE(other, plain);
  }
}

}  // namespace
}  // namespace walrus::mirror
