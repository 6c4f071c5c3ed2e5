#include "broker/read_partition.h"

#include <algorithm>
#include <utility>

#include "storage/transaction_batch.h"

namespace walrus::broker {
namespace {

/// Wraps the callback of a read that ends at the last stable offset: it gets the aborted ranges, too.
leader::TailReadDone adding_aborted(sealed::SealedReader& reader, PartitionId partition, leader::TailReadDone done) {
  return [&reader, partition, done = std::move(done)](Result<leader::TailRead> read) mutable {
    if (!read || !storage::any_transactional(read->batches)) return done(std::move(read));
    const auto kept = std::make_shared<leader::TailRead>(*std::move(read));
    reader.aborts().find(partition, kept->batches, kept->aborts_version,
                         [kept, done = std::move(done)](Result<AbortedRanges> aborted) mutable {
                           if (!aborted) return done(fail(aborted.error()));
                           kept->aborted = *std::move(aborted);
                           done(std::move(*kept));
                         });
  };
}

/// `marks` may reach past the segment.
void read_sealed_up_to(sealed::SealedReader& reader, const metadata::PartitionInfo& partition, Offset from,
                       std::size_t bytes, Isolation isolation, Watermarks marks, leader::TailReadDone done) {
  const metadata::SegmentInfo& segment = *partition.segment_at(from);
  marks.high = segment.end;
  marks.last_stable = std::min(marks.last_stable, segment.end);
  const Offset end = marks.readable_end(isolation);
  if (from >= end) return done(leader::TailRead::of({}, marks));
  reader.read_sealed(partition, segment, from, bytes,
                     [marks, end, done = std::move(done)](Result<storage::Batches> batches) mutable {
                       if (!batches) return done(fail(batches.error()));
                       if (end < marks.high) storage::drop_from(end, *batches);
                       done(leader::TailRead::of(std::move(*batches), marks));
                     });
}

void read_as_listed(const QueueContext& context, const metadata::PartitionInfo& partition, Offset from,
                    std::size_t bytes, Isolation isolation, leader::TailReadDone done) {
  const bool committed = isolation == Isolation::kReadCommitted;
  if (committed) done = adding_aborted(context.reader, partition.id, std::move(done));
  if (!partition.segment_at(from)->sealed()) {
    return context.leader.read(partition, from, bytes, isolation, std::move(done));
  }
  const Offset stable_base = context.metadata.view()->stable_base(partition);
  if (!committed || from < stable_base) {
    return read_sealed_up_to(context.reader, partition, from, bytes, isolation, {stable_base}, std::move(done));
  }
  // Only the leader knows where the unfinished transactions begin.
  context.leader.await_end(partition, isolation, Offset(0), io::Duration(0),
                           [&reader = context.reader, partition, from, bytes, isolation,
                            done = std::move(done)](const Result<Watermarks>& marks) mutable {
                             if (!marks) return done(fail(marks.error()));
                             read_sealed_up_to(reader, partition, from, bytes, isolation, *marks, std::move(done));
                           });
}

}  // namespace

void read_partition(const QueueContext& context, const metadata::PartitionInfo& partition, Offset from,
                    std::size_t bytes, Isolation isolation, leader::TailReadDone done) {
  if (context.view_lease.covers(*partition.topic)) {
    return read_as_listed(context, partition, from, bytes, isolation, std::move(done));
  }
  context.view_lease.renew(
      [context, partition, from, bytes, isolation, done = std::move(done)](const Status& renewed) mutable {
        if (!renewed) return done(fail(renewed.error()));
        const metadata::PartitionPtr now = context.metadata.view()->find_partition(partition.id);
        if (!now || now->has_dropped(partition.segment_at(from)->id)) {
          return done(fail(ErrorCode::kUnavailable, "the segment was cleaned or deleted meanwhile"));
        }
        read_as_listed(context, partition, from, bytes, isolation, std::move(done));
      });
}

void read_own_replica(const QueueContext& context, const metadata::PartitionPtr& partition, storage::Segment& replica,
                      const Watermarks& marks, Offset from, std::size_t bytes, Isolation isolation,
                      leader::TailReadDone done) {
  auto on_batches = [&context, partition, marks, from, bytes, isolation,
                     done = std::move(done)](Result<storage::Batches> batches) mutable {
    if (!batches) return read_partition(context, *partition, from, bytes, isolation, std::move(done));
    if (isolation == Isolation::kReadCommitted) done = adding_aborted(context.reader, partition->id, std::move(done));
    done(leader::TailRead::of(std::move(*batches), marks));
  };
  replica.read(from, std::min(marks.readable_end(isolation), replica.end()), bytes, std::move(on_batches));
}

}  // namespace walrus::broker
