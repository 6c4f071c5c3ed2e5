#include "mirror/batch_converter.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <vector>

#include "storage/plain_batch.h"
#include "storage/transaction_batch.h"
#include "tests/fakes/compressed_batch.h"
#include "tests/fakes/test_seed.h"

namespace walrus::mirror {
namespace {

using Values = std::map<std::uint64_t, std::string>;

/// A source's partition with gaps, every codec, and the interleaved transactions of three producers.
struct SourceLog {
  explicit SourceLog(std::mt19937_64& random) {
    for (int i = 0; i < 40; ++i) {
      const auto producer = static_cast<std::int64_t>(random() % 4);
      if (random() % 5 == 0) end += random() % 1'000;
      if (commits.contains(producer) && random() % 3 == 0) {
        add_marker(producer);
      } else {
        add_batch(producer, random);
      }
    }
    while (!commits.empty()) add_marker(commits.begin()->first);
  }

  /// Producer 0 has no transactions.
  void add_batch(std::int64_t producer, std::mt19937_64& random) {
    if (producer != 0 && commits.emplace(producer, random() % 2 == 0).second && !commits[producer]) {
      aborted.push_back({producer, static_cast<std::int64_t>(end)});
    }
    storage::BatchBuilder builder;
    builder.set_producer(producer, 0, 0);
    for (auto count = 1 + random() % 4; count > 0; --count) {
      if (random() % 4 == 0) builder.leave_out(2);
      const std::string value = std::to_string(random());
      if (producer == 0 || commits[producer]) committed[end + builder.offsets()] = value;
      builder.add(value, 1'000);
    }
    std::string batch = compressed_batch(builder.finish(Offset(end)), static_cast<storage::Codec>(random() % 5));
    storage::BatchHeader header = storage::parse_batch_header(batch).value();
    if (producer != 0) header.attributes |= storage::kTransactionalBit;
    storage::store_batch_header(batch, header);
    bytes += batch;
    end = header.end_offset().value();
  }

  void add_marker(std::int64_t producer) {
    std::string batch = storage::marker_batch(
        {.producer = ProducerId(static_cast<std::uint64_t>(producer)), .commit = commits.extract(producer).mapped()},
        1'000);
    storage::set_base_offset(batch, Offset(end++));
    bytes += batch;
  }

  kafka::FetchResponse::Partition response() const {
    kafka::FetchResponse::Partition fetched{.last_stable_offset = static_cast<std::int64_t>(end), .aborted = aborted};
    fetched.records.batches.emplace_back(std::string(bytes));
    return fetched;
  }

  std::string bytes;
  std::uint64_t end = 0;
  Values committed;
  std::map<std::int64_t, bool> commits;  // how each open transaction will end
  std::vector<kafka::FetchResponse::Aborted> aborted;
};

struct Copied {
  Values values = {};
  std::uint64_t end = 0;
  bool failed = false;
};

Copied copy_from(const SourceLog& log, std::uint64_t first) {
  const auto fetched = log.response();
  BatchConverter converter(fetched, Offset(first));
  while (converter.step() > 0) {
  }
  Copied copy{.end = first, .failed = converter.error().has_value()};
  for (ConvertedBatch& batch : converter.take_batches()) {
    const storage::BatchHeader header = storage::check_batch(batch.bytes).value();
    EXPECT_EQ(header.base_offset.value(), copy.end);
    EXPECT_EQ(header.producer_id, -1);
    EXPECT_FALSE(header.transactional());
    copy.end = header.end_offset().value();
    storage::DecompressionBudget budget;
    const SharedBytes plain = storage::plain(SharedBytes(std::move(batch.bytes)), budget).value();
    storage::BatchReader reader(plain.view());
    while (const auto record = reader.next().value()) copy.values[record->offset.value()] = record->value;
  }
  return copy;
}

TEST(BatchConverter, CopiesExactlyWhatIsCommittedFromAnyOffsetToAnyByte) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 200; ++round) {
    SourceLog log(random);
    const std::uint64_t first = random() % log.end;
    EXPECT_EQ(copy_from(log, first).end, log.end);
    if (round % 2 == 0) log.bytes.resize(random() % log.bytes.size());
    const Copied copy = copy_from(log, first);
    ASSERT_FALSE(copy.failed);
    ASSERT_EQ(copy.values, Values(log.committed.lower_bound(first), log.committed.lower_bound(copy.end)));
  }
}

TEST(BatchConverter, SkipsABatchThatIsTooLargeOnlyWhenItMay) {
  kafka::FetchResponse::Partition fetched{.last_stable_offset = 3};
  std::string bytes;
  for (std::uint64_t offset = 0; offset < 3; ++offset) {
    storage::BatchBuilder builder;
    builder.add(std::string(offset == 1 ? limits::kMaxRecordBytes + 1 : 1, 'x'), 1'000);
    bytes += compressed_batch(builder.finish(Offset(offset)), storage::Codec::kZstd);
  }
  fetched.records.batches.emplace_back(std::move(bytes));
  for (const bool may_skip : {false, true}) {
    BatchConverter converter(fetched, Offset(0), may_skip);
    while (converter.step() > 0) {
    }
    std::vector<bool> skipped;
    for (const ConvertedBatch& batch : converter.take_batches()) skipped.push_back(batch.is_skipped);
    EXPECT_EQ(skipped, may_skip ? (std::vector{false, true, false}) : std::vector{false});
    EXPECT_EQ(converter.error().value_or("").contains("offsets 1 to 1"), !may_skip);
  }
}

TEST(BatchConverter, SkipsOnlyTheOffsetsOfADamagedBatchWhereverItsDamageIs) {
  const auto batch_at = [](std::uint64_t offset) {
    storage::BatchBuilder builder;
    for (int i = 0; i < 3; ++i) builder.add("value", 1'000);
    return builder.finish(Offset(offset));
  };
  constexpr std::size_t kChecksumPosition = 17;
  for (std::size_t at = kChecksumPosition; at < batch_at(0).size(); ++at) {
    std::string damaged = batch_at(10);
    damaged[at] ^= 1;
    for (const bool is_last : {false, true}) {
      kafka::FetchResponse::Partition fetched{.last_stable_offset = 16};
      fetched.records.batches.emplace_back(damaged + (is_last ? "" : batch_at(13)));
      BatchConverter stops(fetched, Offset(10));
      BatchConverter skips(fetched, Offset(10), /*may_skip=*/true);
      while (stops.step() + skips.step() > 0) {
      }
      EXPECT_TRUE(stops.take_batches().empty() && stops.error()) << at;
      const std::vector<ConvertedBatch> gaps = skips.take_batches();
      if (is_last && at < storage::kBatchHeaderBytes && gaps.empty()) continue;  // nothing tells where it ends
      ASSERT_EQ(gaps.size(), 1U) << at;
      EXPECT_TRUE(gaps[0].is_skipped && gaps[0].base == Offset(10) && gaps[0].end == Offset(13)) << at;
      EXPECT_TRUE(stops.error().value_or("").contains("offsets 10 to 12")) << at;
    }
  }
}

TEST(BatchConverter, StopsBeforeADamagedBatch) {
  std::mt19937_64 random(test_seed());
  SourceLog log(random);
  log.bytes.back() ^= 1;
  const Copied copy = copy_from(log, 0);
  EXPECT_TRUE(copy.failed);
  EXPECT_LT(copy.end, log.end);
  EXPECT_EQ(copy.values, Values(log.committed.begin(), log.committed.lower_bound(copy.end)));
}

}  // namespace

}  // namespace walrus::mirror
