#include "broker/offset_search.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/limits.h"
#include "broker/broker.h"
#include "broker/offset_resolver.h"
#include "broker/read_partition.h"
#include "storage/plain_batch.h"
#include "storage/record_batch.h"

namespace walrus::broker {

namespace {

using Found = PartitionReader::Found;

constexpr std::size_t kScanBytes = limits::kMiB;
/// A roll leaves a partition without a leader for a moment. Some clients (Sarama) fail on the first NOT_LEADER.
constexpr int kMaxRetries = 40;
constexpr auto kRetryDelay = std::chrono::milliseconds(25);

/// One search, on the loop of the partition's shard. Its callbacks keep it alive.
class OffsetSearch : public std::enable_shared_from_this<OffsetSearch> {
 public:
  OffsetSearch(const QueueContext& context, OffsetQuery query, PartitionReader::FoundDone done)
      : context_(context), query_(std::move(query)), done_(std::move(done)) {}

  void start() {
    const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(query_.partition);
    if (!partition) return catch_up();
    switch (query_.what) {
      case OffsetQuery::What::kStart:
        return found(partition_start(*partition), *partition);
      case OffsetQuery::What::kEnd:
        return find({.kind = protocol::Position::Kind::kLatest}, partition);
      case OffsetQuery::What::kTime:
        return find_time(partition);
      case OffsetQuery::What::kMaxTime:
        return find_max_time(partition);
    }
  }

 private:
  /// This node's view may be stale: catches up once and searches again.
  void catch_up() {
    if (std::exchange(metadata_refreshed_, true)) return end(fail(ErrorCode::kTopicNotFound));
    context_.metadata.barrier([self = shared_from_this()](const Status& caught_up) {
      if (!caught_up) return self->end(fail(caught_up.error()));
      self->start();
    });
  }

  void find_time(const metadata::PartitionPtr& partition) {
    find({.kind = protocol::Position::Kind::kTime, .value = static_cast<std::uint64_t>(query_.timestamp_ms)},
         partition);
  }

  void find_max_time(const metadata::PartitionPtr& partition) {
    context_.leader.find_max_time(
        *partition, [self = shared_from_this(), partition](const Result<std::int64_t>& of_open) {
          if (!of_open) return self->end(fail(of_open.error()));
          std::int64_t max_ms = std::max<std::int64_t>(*of_open, 0);
          const metadata::SegmentList& segments = partition->segments;
          const auto consider = [&](const metadata::SegmentInfo& segment) {
            if (segment.end > partition->start()) max_ms = std::max(max_ms, segment.latest_ms);
          };
          std::ranges::for_each(segments.local(), consider);  // first, so that few evicted segments are read
          for (std::size_t i = 0; i < segments.size(); i = segments.skip_older(i + 1, max_ms)) consider(segments[i]);
          self->query_.what = OffsetQuery::What::kTime;
          self->query_.timestamp_ms = max_ms;
          // The record with that time may still be above the high watermark.
          self->context_.leader.await_appended(*partition, [self, partition](const Result<Offset>& committed) {
            if (!committed) return self->end(fail(committed.error()));
            self->find_time(partition);
          });
        });
  }

  void find(protocol::Position position, const metadata::PartitionPtr& partition) {
    resolve_offset(context_, *partition, position, query_.isolation,
                   [self = shared_from_this(), partition](const Result<Offset>& offset) {
                     if (!offset) return self->end(fail(offset.error()));
                     const Offset at = std::max(*offset, partition_start(*partition));
                     if (self->query_.what != OffsetQuery::What::kTime) return self->found(at, *partition);
                     self->read_record(at, 1, partition);
                   });
  }

  /// The index may only identify the batch, so the record and its timestamp are read. If that record was deleted, the
  /// following ones are scanned until one is late enough.
  void read_record(Offset at, std::size_t bytes, const metadata::PartitionPtr& partition) {
    read_partition(context_, *partition, at, bytes, query_.isolation,
                   [self = shared_from_this(), at, partition](const Result<leader::TailRead>& read) {
                     if (!read) return self->end(fail(read.error()));
                     if (read->batches.empty()) return self->found(at, *partition);
                     Result<Found> record = Found{.offset = at};
                     for (const SharedBytes& batch : read->batches) {
                       record = self->first_record(batch, at);
                       if (record && record->timestamp_ms < 0) continue;
                       if (record) record->epoch = partition->leader_epoch(*partition->holding(record->offset));
                       return self->end(std::move(record));
                     }
                     self->context_.loop.post(
                         [self, next = record->offset, partition] { self->read_record(next, kScanBytes, partition); });
                   });
  }

  /// The first record from `at` on that is not older than the time asked for, or else the batch's end without a time.
  /// As with Kafka, the marker of a transaction counts as a record.
  Result<Found> first_record(const SharedBytes& batch, Offset at) const {
    WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
    const Found none{.offset = std::max(header.end_offset(), at + 1)};
    if (header.max_timestamp_ms < query_.timestamp_ms) return none;
    if (header.control()) return Found{.offset = header.base_offset, .timestamp_ms = header.max_timestamp_ms};
    WALRUS_ASSIGN(const SharedBytes plain, storage::plain(batch, context_.reader.decompressed()));
    storage::BatchReader reader(plain.view());
    for (;;) {
      WALRUS_ASSIGN(const auto record, reader.next());
      if (!record) return none;
      if (record->offset < at || record->timestamp_ms < query_.timestamp_ms) continue;
      return Found{.offset = record->offset, .timestamp_ms = record->timestamp_ms};
    }
  }

  void found(Offset offset, const metadata::PartitionInfo& partition) {
    end(Found{.offset = offset, .epoch = partition.leader_epoch(*partition.holding(offset))});
  }

  void end(Result<Found> result) {
    if (!result && is_retriable(result.error().code)) {
      if (may_read_again(result.error().code) && retries_++ < kMaxRetries) {
        retry_timer_ = context_.loop.after(kRetryDelay, [self = shared_from_this()] { self->start(); });
        return;
      }
      result = fail(ErrorCode::kNotLeader, result.error().message());
    }
    std::exchange(done_, {})(std::move(result));
  }

  const QueueContext& context_;
  OffsetQuery query_;
  PartitionReader::FoundDone done_;
  bool metadata_refreshed_ = false;
  int retries_ = 0;
  io::Timer retry_timer_;
};

}  // namespace

void search_offset(io::Loop& loop, const ShardDirectory& directory, OffsetQuery query,
                   PartitionReader::FoundDone done) {
  const std::uint32_t owner = directory.shard_of(query.partition);
  directory.post(owner, [query = std::move(query), done = io::on_loop(loop, std::move(done))](Broker& broker) mutable {
    std::make_shared<OffsetSearch>(broker.tails().context(), std::move(query), std::move(done))->start();
  });
}

}  // namespace walrus::broker
