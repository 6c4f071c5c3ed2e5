#include "mirror/last_records.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include "mirror/pacer.h"
#include "mirror/record_reads.h"

namespace walrus::mirror {
namespace {

constexpr std::size_t kComparedAtOnce = 256;
/// Markers and aborted transactions leave batches without records. The backward search for the last record gives up
/// after this many.
constexpr int kMaxEmptyBatches = 1'000;
/// The limit on consecutive reads or fetches that bring nothing.
constexpr int kMaxIdleRounds = 3;
constexpr int kMaxThrottledRounds = 20;
/// The first byte limit for each partition. A Fetch returns at least one batch, but further batches only if they fit,
/// so the limit grows with each Fetch.
constexpr std::size_t kFirstBatchLimit = 32 * limits::kKiB;
constexpr std::size_t kLastRecordsBytes = 2 * limits::kMiB;

struct LastRecord {
  const CopyEnd& copy;
  Offset before;  // the copy has no record from here on
  int empty_batches = 0;
  std::optional<RecordDigest> digest = {};
  std::optional<Status> outcome = {};
  bool is_at_source = false;

  bool is_compacted() const { return copy.partition->topic->options.compacted; }
};

Status not_compared(std::string_view why) {
  return fail(ErrorCode::kUnavailable, fmt::format("its last record cannot be compared with the source's: {}", why));
}

/// `batch` contains the offset just before `last.before`. Returns the number of bytes read.
Result<std::size_t> take_last_batch(LastRecord& last, const SharedBytes& batch) {
  Digests digests{.end = last.copy.partition->start()};
  WALRUS_ASSIGN(const std::size_t bytes, digests.add(batch));
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
  std::erase_if(digests.records, [&](const RecordDigest& record) { return record.offset >= last.before; });
  if (!digests.records.empty()) last.digest = digests.records.back();
  last.before = std::min(header.base_offset, last.before);
  ++last.empty_batches;
  return bytes;
}

io::Flow<> read_last_records(Context& context, std::vector<LastRecord>& all) {
  Pacer pacer(context.loop);
  for (int idle_rounds = 0;; ++idle_rounds) {
    std::vector<LastRecord*> asked;
    std::vector<CopyRead> reads;
    for (LastRecord& last : all) {
      if (last.outcome || last.digest) continue;
      const metadata::PartitionInfo& partition = *last.copy.partition;
      if (last.before <= partition.start() || last.empty_batches == kMaxEmptyBatches) {
        last.outcome = Status();
      } else if (idle_rounds > kMaxIdleRounds) {
        last.outcome = not_compared("it cannot be read here");
      } else {
        asked.push_back(&last);
        reads.push_back(
            {.partition = partition.name, .from = Offset(last.before.value() - 1), .max_bytes = 1, .id = partition.id});
      }
    }
    if (asked.empty()) co_return;
    const auto parts = co_await read_copies(context, std::move(reads));
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (parts[i] && parts[i]->batches.empty()) continue;
      const auto bytes = parts[i] ? take_last_batch(*asked[i], parts[i]->batches.front()) : fail(parts[i].error());
      if (!bytes) asked[i]->outcome = not_compared(bytes.error().message());
      idle_rounds = 0;
      if (pacer.should_yield(bytes.value_or(1))) co_await pacer.next_turn();
    }
  }
}

/// Leaves the outcome open if the response lacks the record's batch.
io::Flow<> judge_last_record(io::Loop& loop, LastRecord& last, const kafka::FetchResponse::Partition& fetched) {
  const Offset offset = last.digest->offset;
  if (fetched.error == kafka::KafkaError::kOffsetOutOfRange || offset_of(fetched.start_offset) > offset) {
    last.outcome = Status();  // the caller compares starts and ends
  } else if (fetched.error != kafka::KafkaError::kNone) {
    last.outcome = fail(ErrorCode::kUnavailable, "the source answers " + name_of(fetched.error));
  } else if (offset_of(fetched.high_watermark) <= offset) {
    last.outcome = not_compared(fmt::format("the source ends at offset {}", fetched.high_watermark));
  } else if (const auto there = co_await digests_at_source(loop, fetched, offset, offset + 1); !there) {
    last.outcome = not_compared(reason_of(there.error()));
  } else if (there->end > offset) {
    const bool is_absent = there->records.empty() || there->records.front().offset != offset;
    const bool agrees = is_absent ? there->is_compacted || last.is_compacted() : there->records.front() == *last.digest;
    last.outcome = Status();
    last.is_at_source = agrees && !is_absent;
    if (agrees) co_return;
    last.outcome = fail(ErrorCode::kConflict,
                        fmt::format("the source was truncated: its record at offset {} is not the copy's", offset));
  }
}

using AskedRecords = std::map<SourcePartition, LastRecord*>;

kafka::FetchRequest request_for(const AskedRecords& asked, std::size_t batch_limit) {
  kafka::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1, .max_bytes = kLastRecordsBytes, .isolation = 1};
  for (const auto& [name, last] : asked) {
    add_partition(request.topics, name.first,
                  {.index = name.second,
                   .leader_epoch = last->copy.source_epoch,
                   .offset = static_cast<std::int64_t>(last->digest->offset.value()),
                   .max_bytes = static_cast<std::int32_t>(batch_limit)},
                  last->copy.source_topic_id);
  }
  return request;
}

/// Removes each record from `asked` once it has an outcome.
io::Flow<Status> fetch_last_records(io::Loop& loop, SourceConnection& leader, AskedRecords& asked) {
  int idle_rounds = 0;
  int throttled_rounds = 0;
  for (std::size_t limit = kFirstBatchLimit; !asked.empty() && idle_rounds < kMaxIdleRounds;
       limit = std::min(4 * limit, kLastRecordsBytes)) {
    WALRUS_CO_ASSIGN(const auto response, co_await fetch_from(leader, request_for(asked, limit)));
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        const auto found = asked.find({topic.name, partition.index});
        if (found != asked.end()) co_await judge_last_record(loop, *found->second, partition);
      }
    }
    if (std::erase_if(asked, [](const auto& one) { return one.second->outcome.has_value(); }) > 0) {
      idle_rounds = throttled_rounds = 0;
    } else if (response.throttle_ms <= 0) {
      ++idle_rounds;
    } else if (++throttled_rounds == kMaxThrottledRounds) {
      co_return not_compared("the source throttles the mirror");
    }
    if (response.throttle_ms > 0) co_await io::delay(loop, throttle_of(response));
  }
  co_return Status();
}

}  // namespace

io::Flow<std::vector<LastRecordMatch>> compare_last_records(Context& context, SourceConnection& leader,
                                                            std::span<const CopyEnd> copies) {
  std::vector<LastRecordMatch> outcomes;
  Status fetched;
  for (std::size_t first = 0; first < copies.size() && fetched; first += kComparedAtOnce) {
    std::vector<LastRecord> some;
    for (const CopyEnd& copy : copies.subspan(first, std::min(copies.size() - first, kComparedAtOnce))) {
      some.push_back({.copy = copy, .before = copy.end});
    }
    co_await read_last_records(context, some);
    AskedRecords asked;
    for (LastRecord& last : some) {
      const metadata::PartitionInfo& partition = *last.copy.partition;
      if (!last.outcome) asked[name_at_source(partition)] = &last;
    }
    fetched = co_await fetch_last_records(context.loop, leader, asked);
    for (const LastRecord& last : some) {
      // A source sends nothing if compaction has removed all records from that offset on.
      const bool is_explained = !fetched || last.is_compacted();
      const Status outcome =
          last.outcome.value_or(is_explained ? fetched : not_compared("the source does not send it"));
      outcomes.emplace_back(last.is_at_source ? std::optional(last.digest->offset) : std::nullopt);
      if (!outcome) outcomes.back() = fail(outcome.error());
    }
  }
  if (!fetched) outcomes.resize(copies.size(), fail(fetched.error()));
  co_return outcomes;
}

io::Flow<std::vector<LastRecordMatch>> compare_last_records(Context& context, Source& source,
                                                            const SourceTopics& described,
                                                            std::vector<CopyEnd> copies) {
  std::map<std::int32_t, std::vector<std::size_t>> by_leader;
  for (std::size_t i = 0; i < copies.size(); ++i) {
    const metadata::PartitionInfo& partition = *copies[i].partition;
    const auto topic = described.find(partition.topic->name);
    if (topic == described.end() || source.leader_of(topic->second, partition.index) == nullptr) continue;
    copies[i].source_epoch = topic->second.partitions[partition.index].leader_epoch;
    by_leader[topic->second.partitions[partition.index].leader].push_back(i);
  }
  std::vector<LastRecordMatch> outcomes(copies.size(), fail(not_compared("it has no leader there").error()));
  for (const auto& [leader, positions] : by_leader) {
    std::vector<CopyEnd> some;
    some.reserve(positions.size());
    for (const std::size_t i : positions) some.push_back(copies[i]);
    const auto found = co_await compare_last_records(context, source.connection_to(source.brokers().at(leader)), some);
    for (std::size_t i = 0; i < positions.size(); ++i) outcomes[positions[i]] = found[i];
  }
  co_return outcomes;
}

}  // namespace walrus::mirror
