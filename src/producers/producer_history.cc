#include "producers/producer_history.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "storage/record_batch.h"
#include "storage/transaction_batch.h"

namespace walrus::producers {

namespace {
constexpr std::size_t kReadBytes = limits::kMiB;

/// When the batch was written. A batch has only the producer's timestamp, which may be anything, so its age is capped:
/// a wrong timestamp never makes the producer expire much earlier.
io::TimePoint time_of(const storage::BatchHeader& batch, const io::Loop& loop) {
  constexpr std::int64_t kMaxMs = limits::kKafkaProducerRetryTime / std::chrono::milliseconds(1);
  const std::int64_t now_ms = loop.wall_ms();
  return loop.turn_time() -
         std::chrono::milliseconds(now_ms - std::clamp(batch.max_timestamp_ms, now_ms - kMaxMs, now_ms));
}
const metadata::SegmentInfo& first_to_read(const metadata::View& view, const metadata::PartitionInfo& partition) {
  const metadata::SegmentInfo& window = producer_window(partition);
  const std::optional<SegmentId> floor = view.transaction_floor(partition);
  const metadata::SegmentInfo* const oldest = floor ? partition.find(*floor) : nullptr;
  return oldest != nullptr && oldest->base < window.base ? *oldest : window;
}

}  // namespace

const metadata::SegmentInfo& producer_window(const metadata::PartitionInfo& partition) {
  const auto& segments = partition.segments;
  std::size_t first = segments.size() - 1;
  std::uint64_t records = 0;
  while (first > 0 && records < limits::kProducerWindowRecords &&
         segments.size() - first <= limits::kProducerWindowSegments && !segments[first - 1].lost() &&
         !segments[first - 1].evicted) {
    --first;
    records += segments[first].end - segments[first].base;
  }
  return segments[first];
}

ProducerHistory::ProducerHistory(io::Loop& loop, sealed::SealedReader& reader, metadata::MetadataClient& metadata,
                                 metadata::PartitionPtr partition, Offset open_end, ReadOpen read_open)
    : loop_(loop),
      reader_(reader),
      metadata_(metadata),
      partition_(std::move(partition)),
      open_end_(open_end),
      read_open_(std::move(read_open)) {}

void ProducerHistory::read(Done done, std::optional<ProducerTable> known) {
  const metadata::SegmentInfo& first = known ? partition_->last() : first_to_read(*metadata_.view(), *partition_);
  // No record is older than offset 0.
  metadata::Checkpoint from{.offset = first.base, .index = first.base == Offset(0) ? 0 : first.opened().value()};
  // Compaction leaves the last batches of each producer recognizable, but only from `producers_from` on.
  const metadata::Checkpoint& kept = partition_->cleaning->producers_from;
  if (first.cleaned() && kept.offset > from.offset) from = kept;
  table_ = known ? *std::move(known) : ProducerTable(from.index);
  next_ = from.offset;
  done_ = std::move(done);
  read_on();
}

void ProducerHistory::read_on() {
  do {
    completed_ = false;
    in_call_ = true;
    read_next();
    in_call_ = false;
  } while (completed_ && done_);
}

void ProducerHistory::read_next() {
  if (next_ >= open_end_) {
    const metadata::ViewPtr view = metadata_.view();
    table_.transactions().forget_unlisted(view->transactions().partitions.find(partition_->id).get(),
                                          view->stable_base(*partition_));
    return std::exchange(done_, {})(std::move(table_));
  }
  auto on_read = [self = shared_from_this()](Result<storage::Batches> batches) {
    self->on_batches(std::move(batches));
  };
  const metadata::SegmentInfo* segment = partition_->segment_at(next_);
  WALRUS_ASSERT(segment != nullptr, "the window has only segments that exist");
  if (segment->sealed()) return reader_.read_sealed(*partition_, *segment, next_, kReadBytes, std::move(on_read));
  read_open_(next_, std::move(on_read));
}

void ProducerHistory::on_batches(Result<storage::Batches> batches) {
  if (batches && batches->empty()) batches = fail(ErrorCode::kUnavailable, "records are missing");
  Status noted = batches ? Status() : skip_damaged(batches.error());
  for (std::size_t i = 0; batches && noted && i < batches->size(); ++i) noted = note((*batches)[i].view());
  if (!noted) return std::exchange(done_, {})(fail(noted.error()));
  table_.transactions().forget_finished(metadata_.view()->transactions().partitions.find(partition_->id).get());
  if (in_call_) {
    completed_ = true;
  } else {
    read_on();
  }
}

/// Damage in all replicas of a sealed segment is permanent, so the window begins after it, as after a lost segment.
Status ProducerHistory::skip_damaged(const Error& error) {
  const metadata::SegmentInfo* segment = partition_->segment_at(next_);
  if (error.code != ErrorCode::kCorrupt || !segment->sealed()) return fail(error);
  TransactionRanges transactions = std::move(table_.transactions());
  table_ = ProducerTable(partition_->after(*segment).opened().value());
  table_.transactions() = std::move(transactions);
  next_ = segment->end;
  return {};
}

Status ProducerHistory::note(std::string_view batch) {
  WALRUS_ASSIGN(const auto header, storage::parse_batch_header(batch));
  if (header.base_offset > next_ || header.end_offset() <= next_) {
    return fail(ErrorCode::kCorrupt, "a batch does not follow the previous one");
  }
  next_ = header.end_offset();
  if (header.control() && header.transactional()) {
    WALRUS_ASSIGN(const storage::Marker marker, storage::parse_marker(batch));
    table_.transactions().note_marker(marker.producer, marker.serial, header.base_offset);
  }
  const auto stamp = storage::producer_of(header);
  if (!stamp) return {};
  if (header.transactional()) table_.transactions().note_batch(stamp->id, header.base_offset);
  const metadata::ProducerPtr known = metadata_.view()->find_producer(stamp->id);
  // A producer with an old epoch, or without a name by now, cannot write again, so its registration does not matter.
  const bool current = known != nullptr && known->epoch == stamp->epoch;
  // Even if records were removed from the batch, the sequence continues after its original last record.
  table_.note(*stamp, header.last_offset_delta + 1, header.base_offset, current ? known->registered : 0,
              time_of(header, loop_));
  return {};
}

}  // namespace walrus::producers
