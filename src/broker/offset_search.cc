#include "broker/offset_search.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "base/limits.h"
#include "broker/ask_leader.h"
#include "broker/offset_resolver.h"
#include "broker/read_partition.h"
#include "storage/plain_batch.h"
#include "storage/record_batch.h"

namespace walrus::broker {
namespace {

using Found = PartitionReader::Found;
using PositionKind = protocol::Position::Kind;

constexpr std::size_t kSearchesAtOnce = 256;  // of one request
constexpr std::size_t kScanBytes = limits::kMiB;
/// A roll leaves a partition without a leader for a moment. Some clients (Sarama) fail on the first NOT_LEADER.
constexpr auto kSearchTimeout = std::chrono::seconds(1);

Found found_at(const metadata::PartitionInfo& partition, Offset offset, std::int64_t timestamp_ms = -1) {
  return {
      .offset = offset, .timestamp_ms = timestamp_ms, .epoch = partition.leader_epoch(*partition.segment_at(offset))};
}

/// A step that gives the position's offset.
auto offset_of(const QueueContext& context, const metadata::PartitionInfo& partition, protocol::Position position,
               Isolation isolation) {
  return io::completion<Result<Offset>>([&context, &partition, position, isolation](auto done) {
    resolve_offset(context, partition, position, isolation, std::move(done));
  });
}

/// The batch's first record from `from` on that is not older than `timestamp_ms`, or else the batch's end without a
/// time. As with Kafka, the marker of a transaction counts as a record.
Result<Found> first_record(const QueueContext& context, const SharedBytes& batch, Offset from,
                           std::int64_t timestamp_ms) {
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
  const Found none{.offset = std::max(header.end_offset(), from + 1)};
  if (header.max_timestamp_ms < timestamp_ms) return none;
  if (header.control()) return Found{.offset = header.base_offset, .timestamp_ms = header.max_timestamp_ms};
  WALRUS_ASSIGN(const SharedBytes plain, storage::plain(batch, context.reader.decompressed()));
  storage::BatchReader reader(plain.view());
  for (;;) {
    WALRUS_ASSIGN(const auto record, reader.next());
    if (!record) return none;
    if (record->offset < from || record->timestamp_ms < timestamp_ms) continue;
    return Found{.offset = record->offset, .timestamp_ms = record->timestamp_ms};
  }
}

/// The index may only identify the batch, so the record and its timestamp are read. If that record was deleted, the
/// following ones are scanned until one is late enough.
io::Flow<Result<Found>> search_time(const QueueContext& context, const metadata::PartitionInfo& partition,
                                    std::int64_t timestamp_ms, Isolation isolation) {
  const protocol::Position time{.kind = PositionKind::kTime, .value = static_cast<std::uint64_t>(timestamp_ms)};
  WALRUS_CO_ASSIGN(Offset next, co_await offset_of(context, partition, time, isolation));
  for (std::size_t bytes = 1;; bytes = kScanBytes) {
    const Offset from = next;
    WALRUS_CO_ASSIGN(const leader::TailRead read, co_await io::completion<Result<leader::TailRead>>([&](auto done) {
                       read_partition(context, partition, from, bytes, isolation, std::move(done));
                     }));
    if (read.batches.empty()) co_return found_at(partition, from);
    for (const SharedBytes& batch : read.batches) {
      WALRUS_CO_ASSIGN(const Found record, first_record(context, batch, from, timestamp_ms));
      if (record.timestamp_ms >= 0) co_return found_at(partition, record.offset, record.timestamp_ms);
      next = record.offset;
    }
    co_await io::next_turn(context.loop);
  }
}

io::Flow<Result<std::int64_t>> greatest_time(const QueueContext& context, const metadata::PartitionInfo& partition) {
  WALRUS_CO_ASSIGN(const std::int64_t of_open_segment, co_await io::completion<Result<std::int64_t>>([&](auto done) {
                     context.leader.find_max_time(partition, std::move(done));
                   }));
  std::int64_t max_ms = std::max<std::int64_t>(of_open_segment, 0);
  const metadata::SegmentList& segments = partition.segments;
  const auto consider = [&](const metadata::SegmentInfo& segment) {
    if (segment.end > partition.start()) max_ms = std::max(max_ms, segment.latest_ms);
  };
  std::ranges::for_each(segments.local(), consider);  // first, so that few evicted segments are read
  for (std::size_t i = 0; i < segments.size(); i = segments.skip_older(i + 1, max_ms)) consider(segments[i]);
  // The record with that time may still be above the high watermark.
  WALRUS_CO_TRY(co_await io::completion<Result<Offset>>(
      [&](auto done) { context.leader.await_appended(partition, std::move(done)); }));
  co_return max_ms;
}

io::Flow<Result<Found>> search_once(const QueueContext& context, const metadata::PartitionInfo& partition,
                                    const OffsetQuery& query) {
  if (query.what == OffsetQuery::What::kStart) co_return found_at(partition, partition_start(partition));
  if (query.what == OffsetQuery::What::kEnd) {
    WALRUS_CO_ASSIGN(const Offset end,
                     co_await offset_of(context, partition, {.kind = PositionKind::kLatest}, query.isolation));
    co_return found_at(partition, std::max(end, partition_start(partition)));
  }
  std::int64_t timestamp_ms = query.timestamp_ms;
  if (query.what == OffsetQuery::What::kMaxTime) {
    WALRUS_CO_ASSIGN(timestamp_ms, co_await greatest_time(context, partition));
  }
  co_return co_await search_time(context, partition, timestamp_ms, query.isolation);
}

}  // namespace

void OffsetSearches::start(const QueueContext& context, std::vector<OffsetQuery> queries,
                           PartitionReader::SearchClient client, Done done) {
  flows_.start(io::then(search_all(context, std::move(queries), std::move(client)), std::move(done)));
}

io::Flow<PartitionReader::FoundList> OffsetSearches::search_all(const QueueContext& context,
                                                                std::vector<OffsetQuery> queries,
                                                                PartitionReader::SearchClient client) {
  PartitionReader::FoundList found(queries.size(), fail(ErrorCode::kNotLeader));
  const auto search_one = [&](std::size_t i) { return search(context, queries[i], found[i]); };
  co_await io::for_each(context.loop, queries.size(), kSearchesAtOnce, search_one,
                        [&] { return !client || !client->expired(); });
  co_return found;
}

io::Flow<> OffsetSearches::search(const QueueContext& context, const OffsetQuery& query, Result<Found>& found) {
  if (in_flight_ >= limits::kMaxRequestFlows) {
    found = fail(ErrorCode::kNotLeader, "too many searches are in flight");
    co_return;
  }
  const auto ask = [&](const metadata::PartitionInfo& partition) { return search_once(context, partition, query); };
  ++in_flight_;
  found = co_await ask_leader<Found>(context, query.partition, Retry::kReadOfRecords, kSearchTimeout, ask);
  --in_flight_;
  if (!found && may_retry(Retry::kByClient, found.error().code)) {
    found = fail(ErrorCode::kNotLeader, found.error().message());
  }
}

}  // namespace walrus::broker
