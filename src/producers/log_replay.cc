#include "producers/log_replay.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace walrus::producers {
namespace {

constexpr std::size_t kReplayReadBytes = limits::kMiB;

/// When the batch was written. A batch has only the producer's timestamp, which may be anything, so its age is capped:
/// a wrong timestamp shortens the producer's life by a thousandth at most.
io::TimePoint time_of(const storage::BatchHeader& batch, const Context& context) {
  const std::int64_t max_ms = context.life / std::chrono::seconds(1);
  const std::int64_t now_ms = context.loop.wall_ms();
  return context.clock->now() -
         std::chrono::milliseconds(now_ms - std::clamp(batch.max_timestamp_ms, now_ms - max_ms, now_ms));
}

/// About how many of a segment's `bytes` lie between `from` and its end.
std::uint64_t bytes_from(Offset from, Offset base, Offset end, std::uint64_t bytes) {
  if (from >= end) return 0;
  if (from <= base) return bytes;
  return static_cast<std::uint64_t>(static_cast<double>(bytes) * static_cast<double>(end - from) /
                                    static_cast<double>(end - base));
}

Result<std::uint64_t> note_batches(const Context& context, const storage::Batches& batches,
                                   ProducerSnapshot& snapshot) {
  if (batches.empty()) return fail(ErrorCode::kUnavailable, "records are missing");
  std::uint64_t bytes = 0;
  for (const SharedBytes& batch : batches) {
    WALRUS_ASSIGN(const auto header, storage::parse_batch_header(batch.view()));
    if (header.base_offset > snapshot.end.offset || header.end_offset() <= snapshot.end.offset) {
      return fail(ErrorCode::kCorrupt, "a batch does not follow the previous one");
    }
    snapshot.note(header, batch.view(), context.metadata, time_of(header, context));
    bytes += batch.size();
  }
  return bytes;
}

/// The segment is looked up each time, since it may be deleted between two reads.
void read_here(const Context& context, PartitionId partition, const LogPosition& from, std::optional<Offset> limit,
               io::DiskClass disk_class, storage::BatchesDone done) {
  storage::Segment* const segment = context.store.find({partition, from.segment});
  if (segment == nullptr) return done(fail(ErrorCode::kUnavailable, "the replica here is gone"));
  segment->read_for({.disk_class = disk_class}, from.offset, limit.value_or(segment->end()), kReplayReadBytes,
                    std::move(done));
}

struct DroppedSegment {
  LogPosition from;
  Offset end;
};

/// The metadata no longer says where these segments end, and a file may have batches that were never committed. So a
/// file's end counts only if the file is sealed, or if the next one begins there. A segment without a file is taken for
/// empty; if it was not, the offsets of the later ones do not fit.
Result<std::vector<DroppedSegment>> find_dropped(const Context& context, const metadata::PartitionInfo& partition,
                                                 LogPosition from) {
  WALRUS_ASSIGN(const auto keys, context.store.list(partition.id));
  std::vector<DroppedSegment> found;
  std::uint64_t bytes = 0;
  for (bool is_base_proven = true; partition.has_left_nodes(from.segment);) {
    const storage::SegmentKey key{partition.id, from.segment};
    const storage::Segment* const file =
        std::ranges::binary_search(keys, key) ? context.store.open_segment(key, from.base).value_or(nullptr) : nullptr;
    const Offset file_end = file != nullptr ? file->end() : from.base;
    const SegmentId next(from.segment.value() + 1);
    const metadata::SegmentInfo* const listed = partition.segments.find(next);
    const Offset end = listed != nullptr ? listed->base : file_end;
    bytes += kSegmentLagBytes + (file != nullptr ? bytes_from(from.offset, from.base, file_end, file->bytes()) : 0);
    const bool has_batches = file_end > from.base;
    if (from.offset > end || file_end < end || !(is_base_proven || has_batches) || bytes > kLargeLagBytes) {
      return fail(ErrorCode::kNotFound);
    }
    is_base_proven = listed != nullptr || file == nullptr || !has_batches || file->sealed();
    found.push_back({from, end});
    from = {next, end, end};
  }
  return found;
}

}  // namespace

Lag lag_of(const Context& context, const metadata::PartitionInfo& partition, const LogPosition& from) {
  const metadata::SegmentList& segments = partition.segments;
  Lag lag;
  for (std::size_t i = segments.position_of(from.segment).value_or(segments.size());
       i < segments.size() && lag.bytes <= kLargeLagBytes; ++i) {
    const metadata::SegmentInfo& segment = segments[i];
    if (segment.sealed()) {
      if (segment.end == segment.base) continue;
      lag.bytes += kSegmentLagBytes + bytes_from(from.offset, segment.base, segment.end, segment.bytes);
      lag.is_local = lag.is_local && segment.has_replica(context.self);
    } else if (const storage::Segment* const open = context.store.find({partition.id, segment.id})) {
      lag.bytes += bytes_from(from.offset, open->base(), open->end(), open->bytes());
    }
  }
  return lag;
}

io::Flow<Result<std::uint64_t>> replay_next(const Context& context, metadata::PartitionPtr partition,
                                            ProducerSnapshot& snapshot, io::DiskClass disk_class) {
  const LogPosition from = snapshot.end;
  const metadata::SegmentInfo& segment = *partition->segments.find(from.segment);
  const auto batches = co_await io::completion<Result<storage::Batches>>([&](auto done) {
    if (!segment.sealed()) return read_here(context, partition->id, from, std::nullopt, disk_class, std::move(done));
    context.reader.read_sealed(*partition, segment, from.offset, kReplayReadBytes, std::move(done), disk_class);
  });
  if (snapshot.end != from) co_return std::uint64_t{0};  // the replica has appended those batches meanwhile
  co_return batches ? note_batches(context, *batches, snapshot) : fail(batches.error());
}

io::Flow<Result<ProducerSnapshot>> replay_dropped(const Context& context, metadata::PartitionPtr partition,
                                                  ProducerSnapshot snapshot) {
  WALRUS_CO_ASSIGN(const auto segments, find_dropped(context, *partition, snapshot.end));
  for (const DroppedSegment& segment : segments) {
    for (snapshot.end = segment.from; snapshot.end.offset < segment.end;) {
      const auto read = [&](auto done) {
        read_here(context, partition->id, snapshot.end, segment.end, io::DiskClass::kReads, std::move(done));
      };
      WALRUS_CO_ASSIGN(const auto batches, co_await io::completion<Result<storage::Batches>>(read));
      WALRUS_CO_TRY(note_batches(context, batches, snapshot));
    }
  }
  if (!snapshot.follow(*partition)) co_return fail(ErrorCode::kNotFound);
  co_return snapshot;
}

}  // namespace walrus::producers
