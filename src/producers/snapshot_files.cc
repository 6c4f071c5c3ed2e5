#include "producers/snapshot_files.h"

#include <chrono>
#include <cstddef>
#include <utility>

#include "base/log.h"

namespace walrus::producers {
namespace {

/// Whether the partition's only replica has lost batches of the snapshot. It may append others at their offsets.
bool is_past_lone_replica(const Context& context, const metadata::PartitionInfo& partition, const LogPosition& end,
                          std::optional<Offset> append_at) {
  const metadata::SegmentInfo& last = partition.last();
  if (last.replicas.size() != 1 || last.leader != context.self || end <= LogPosition::start_of(last)) return false;
  if (end.segment > last.id) return true;
  const auto segment = context.store.open_segment({partition.id, last.id}, last.base);
  return segment && end.offset > append_at.value_or((*segment)->end());
}

}  // namespace

io::Flow<Status> await_durable(const Context& context, PartitionId partition, LogPosition end) {
  for (io::Duration pause = std::chrono::milliseconds(2); pause < limits::kCallTimeout; pause *= 2) {
    const storage::Segment* const segment = context.store.find({partition, end.segment});
    if (segment == nullptr || segment->logged_end() >= std::min(end.offset, segment->end())) co_return Status();
    WALRUS_CO_TRY(segment->status());
    co_await io::delay(context.loop, pause);
  }
  co_return fail(ErrorCode::kUnavailable, "the last batches are not on the disk yet");
}

std::optional<ProducerSnapshot> SnapshotFiles::read(const Context& context, const metadata::PartitionInfo& partition,
                                                    std::optional<Offset> append_at) {
  *this = {};
  std::optional<ProducerSnapshot> latest;
  std::optional<ProducerSnapshot> after_cut;
  for (std::size_t slot = 0; slot < ends_.size(); ++slot) {
    const auto warn = [&](const Error& error) {
      log::warn("topic {}: its file producers.{} is not used, and will be replaced: {}", partition.name, slot,
                error.message());
    };
    const auto bytes = context.store.read_producers(partition.id, slot);
    if (!bytes && bytes.error().code == ErrorCode::kNotFound) continue;
    auto snapshot = bytes ? ProducerSnapshot::decode(*bytes, partition.id, context.clock->now()) : fail(bytes.error());
    is_bad_[slot] = true;
    if (!snapshot) {
      warn(snapshot.error());
    } else if (is_past_lone_replica(context, partition, snapshot->end, append_at)) {
      if (const Status removed = context.store.remove_producers(partition.id, slot); !removed) warn(removed.error());
    } else if (const LogPosition saved = snapshot->end; snapshot->follow(partition)) {
      is_bad_[slot] = false;
      ends_[slot] = saved;
      if (!latest || latest->end < snapshot->end) latest = *std::move(snapshot);
    } else if (partition.segments.first_uncleaned().base > Offset(0) && snapshot->undo_cut(partition)) {
      after_cut = *std::move(snapshot);
    }
  }
  return latest ? std::move(latest) : std::move(after_cut);
}

io::Flow<Status> SnapshotFiles::write(const Context& context, PartitionId partition, LogPosition end,
                                      std::string bytes) {
  WALRUS_CO_TRY(co_await await_durable(context, partition, end));
  if (!context.metadata.view()->find_partition(partition)) co_return fail(ErrorCode::kTopicNotFound);
  const std::size_t slot = is_bad_[1] || ends_[1] < ends_[0] ? 1 : 0;
  ends_[slot] = {};
  WALRUS_CO_TRY(co_await io::completion<Status>([&](auto done) {
    context.store.write_producers(partition, slot, SharedBytes(std::move(bytes)), std::move(done));
  }));
  ends_[slot] = end;
  is_bad_[slot] = false;
  co_return Status();
}

}  // namespace walrus::producers
