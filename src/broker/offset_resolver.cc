#include "broker/offset_resolver.h"

#include <algorithm>
#include <utility>

#include "broker/read_partition.h"

namespace walrus::broker {

using protocol::Position;

namespace {

void resolve_time(const QueueContext& context, const metadata::PartitionInfo& partition, std::size_t segment,
                  std::int64_t timestamp_ms, storage::OffsetDone done) {
  const auto may_contain = [timestamp_ms](const metadata::SegmentInfo& info) {
    return info.latest_ms <= 0 || info.latest_ms >= timestamp_ms;
  };
  for (;; ++segment) {
    segment = partition.segments.skip_older(segment, timestamp_ms);
    const metadata::SegmentInfo& info = partition.segments[segment];
    if (!info.sealed()) break;
    if (info.end == info.base || info.lost() || !may_contain(info)) continue;
    auto on_found = [context, partition, segment, timestamp_ms, end = info.end,
                     done = std::move(done)](const Result<Offset>& found) mutable {
      const bool elsewhere = found && *found == end && segment + 1 < partition.segments.size();
      if (!elsewhere) return done(found);
      resolve_time(context, partition, segment + 1, timestamp_ms, std::move(done));
    };
    return context.reader.find_time(partition, info, timestamp_ms, std::move(on_found));
  }
  context.leader.find_time(partition, timestamp_ms, std::move(done));
}

/// A search by time also finds the records that were trimmed from a segment that stays.
storage::OffsetDone not_before(Offset start, storage::OffsetDone done) {
  return [start, done = std::move(done)](const Result<Offset>& found) mutable {
    done(found ? Result<Offset>(std::max(*found, start)) : found);
  };
}

}  // namespace

void resolve_offset(const QueueContext& context, const metadata::PartitionInfo& partition, Position position,
                    Isolation isolation, storage::OffsetDone done) {
  switch (position.kind) {
    case Position::Kind::kOffset:
      return done(Offset(position.value));
    case Position::Kind::kEarliest:
      return done(partition.readable_start());
    case Position::Kind::kLatest:
      return context.leader.find_end(partition, isolation, std::move(done));
    case Position::Kind::kTime:
      return resolve_time(context, partition, 0, static_cast<std::int64_t>(position.value),
                          not_before(partition_start(partition), std::move(done)));
  }
}

}  // namespace walrus::broker
