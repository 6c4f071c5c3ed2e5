#include "leader/leader_reads.h"

#include <memory>
#include <string>
#include <utility>

#include "leader/partition_leader.h"
#include "metadata/state/partitions/known_end.h"
#include "storage/record_search.h"
#include "storage/transaction_batch.h"

namespace walrus::leader {

LeaderReads::LeaderReads(const PartitionLeader& owner, const LeaderContext& context,
                         const metadata::PartitionInfo& partition, replication::SegmentLeader& leader,
                         storage::Segment& segment, transactions::Participant& transactions)
    : owner_(owner),
      context_(context),
      leader_(leader),
      segment_(segment),
      transactions_(transactions),
      groups_(cursors::GroupContext{.loop = context.loop,
                                    .partition = partition.id,
                                    .topic = partition.topic->name,
                                    .index = partition.index,
                                    .epoch = partition.last().epoch,
                                    .records = records(),
                                    .changed = context.group_changed,
                                    .append = context.append_elsewhere,
                                    .confirm = [this](io::Done done) { leader_.confirm(std::move(done)); },
                                    .on_dead_letter =
                                        [this](const std::string& group, bool dropped) {
                                          DeadLetterCount& count =
                                              context_.options.counters->dead_letters[{owner_.name(), group}];
                                          ++count.all;
                                          if (dropped) ++count.dropped;
                                        }},
              context.metadata),
      waiters_(context.loop) {}

void LeaderReads::wake() {
  if (!waiters_.empty()) waiters_.moved(watermarks());
  groups_.wake();
}

void LeaderReads::fail_waiters() {
  groups_.fail_waiters();
  waiters_.end({ErrorCode::kUnavailable, "the node is stopping"});
}

void LeaderReads::end() {
  groups_.end();
  end_waiters();
}

cursors::GroupCursor::Source LeaderReads::records() {
  return {.readable_end = [this] { return watermarks().last_stable; },
          .read = [this](Offset from, storage::BatchesDone done) { read_anywhere(from, std::move(done)); },
          .moved = [] {},
          .high_watermark = [this] { return leader_.high_watermark(); }};
}

Status LeaderReads::may_read(std::string_view group) const {
  if (!owner_.missing_records()) return serves(Isolation::kReadCommitted);
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(owner_.partition());
  if (!partition) return fail(ErrorCode::kNotLeader);
  if (!metadata::knows_past(view->groups(*partition)->get(group), leader_.high_watermark())) return {};
  return fail(*owner_.missing_records());
}

void LeaderReads::when_confirmed(auto done, auto then) {
  leader_.confirm([weak = owner_.weak_from_this(), done = std::move(done),
                   then = std::move(then)](const Status& confirmed) mutable {
    const auto self = weak.lock();
    if (!self || (confirmed && self->sealing_or_retired())) return done(fail(ErrorCode::kNotLeader));
    if (!confirmed) return done(fail(confirmed.error()));
    then(std::move(done));
  });
}

void LeaderReads::await_appended(storage::OffsetDone done) {
  when_confirmed(std::move(done), [this](storage::OffsetDone respond) {
    if (owner_.missing_records()) return respond(fail(*owner_.missing_records()));
    const Offset end = leader_.end();
    leader_.when_committed(end, [end, respond = std::move(respond)](const Status& status) mutable {
      if (!status) return respond(fail(status.error()));
      respond(end);
    });
  });
}

void LeaderReads::take(std::uint32_t max_records, std::size_t max_bytes, cursors::TakeDone done) {
  when_confirmed(std::move(done), [this, max_records, max_bytes](cursors::TakeDone respond) {
    if (Status may = may_read(metadata::kSharedGroup); !may) return respond(fail(may.error()));
    if (owner_.missing_records() && groups_.shared().position() >= leader_.high_watermark()) {
      return respond(fail(*owner_.missing_records()));
    }
    groups_.shared().cursor().take(max_records, max_bytes, std::move(respond));
  });
}

void LeaderReads::group(cursors::GroupCall call, cursors::GroupDone done) {
  if (owner_.sealing_or_retired()) return done(fail(ErrorCode::kNotLeader));
  // Moving or deleting the group would hide that there were more records.
  if (Status may = may_read(call.group); !may) return done(fail(may.error()));
  if (owner_.missing_records() && call.is<cursors::verbs::Read>()) {
    done = [missing = *owner_.missing_records(), done = std::move(done)](Result<cursors::GroupResponse> read) mutable {
      if (read && read->first >= read->end) return done(fail(missing));
      done(std::move(read));
    };
  }
  if (call.never_confirmed()) return groups_.execute(call, std::move(done));
  if (!call.confirmed_first()) return change_group(call, std::move(done));
  when_confirmed(std::move(done), [this, call = std::move(call)](cursors::GroupDone respond) {
    groups_.execute(call, std::move(respond));
  });
}

/// A change that goes through Raft needs no confirmation: the epoch keeps a replaced leader out. An immediate response
/// (a refusal, or "already so") comes from this node's state alone, so a quorum confirms first that this node leads.
void LeaderReads::change_group(const cursors::GroupCall& call, cursors::GroupDone done) {
  const auto at_once = std::make_shared<bool>(true);
  groups_.execute(call, [this, weak = owner_.weak_from_this(), at_once,
                         done = std::move(done)](Result<cursors::GroupResponse> response) mutable {
    const auto self = weak.lock();
    if (!*at_once || !self) return done(std::move(response));
    when_confirmed(std::move(done), [response = std::move(response)](cursors::GroupDone respond) mutable {
      respond(std::move(response));
    });
  });
  *at_once = false;
}

void LeaderReads::state(OpenStateDone done) {
  when_confirmed(std::move(done), [this](OpenStateDone respond) {
    respond(OpenSegmentState{.high_watermark = leader_.high_watermark(),
                             .cursor = groups_.shared().position(),
                             .default_fsync = context_.options.fsync,
                             .damage = owner_.missing_records() ? owner_.missing_records()->detail : std::string(),
                             .last_stable = watermarks().last_stable,
                             .held_back_by = std::string(transactions_.oldest_unstable()),
                             .version = context_.metadata.view()->version()});
  });
}

void LeaderReads::read(Offset from, std::size_t max_bytes, Isolation isolation, TailReadDone done,
                       io::DiskClass disk_class) {
  if (from < leader_.base()) return done(fail(ErrorCode::kNotLeader, "an earlier segment holds it"));
  if (Status served = serves(isolation); !served) return done(fail(served.error()));
  if (owner_.missing_records() && from >= leader_.high_watermark()) {
    return done(fail(*owner_.missing_records()));  // neither the end nor out of range
  }
  if (from < watermarks().readable_end(isolation)) {
    return read_up_to_end(from, max_bytes, isolation, std::move(done), disk_class);
  }
  when_confirmed(std::move(done), [this, from, max_bytes, isolation, disk_class](TailReadDone respond) {
    read_up_to_end(from, max_bytes, isolation, std::move(respond), disk_class);
  });
}

void LeaderReads::read_up_to_end(Offset from, std::size_t max_bytes, Isolation isolation, TailReadDone done,
                                 io::DiskClass disk_class) {
  const Watermarks marks = watermarks();
  if (from >= marks.readable_end(isolation)) return done(TailRead::of({}, marks));
  segment_.read_for({.disk_class = disk_class}, from, marks.readable_end(isolation), max_bytes,
                    [marks, done = std::move(done)](Result<storage::Batches> batches) mutable {
                      if (!batches) return done(fail(batches.error()));
                      done(TailRead::of(std::move(*batches), marks));
                    });
}

void LeaderReads::await_end(Isolation isolation, Offset beyond, io::Duration max_wait, WatermarksDone done) {
  if (owner_.sealing_or_retired()) return done(fail(ErrorCode::kNotLeader));
  if (Status served = serves(isolation); !served) return done(fail(served.error()));
  waiters_.add(isolation, beyond, max_wait, watermarks(), std::move(done));
}

void LeaderReads::find_end(Isolation isolation, storage::OffsetDone done) {
  if (Status served = serves(isolation); !served) return done(fail(served.error()));
  const auto tell = [this, isolation](storage::OffsetDone respond) {
    transactions_.follow();
    respond(watermarks().readable_end(isolation));
  };
  if (watermarks().readable_end(isolation) == leader_.high_watermark()) return when_confirmed(std::move(done), tell);
  // The transaction that holds the last stable offset back may have been committed a moment ago.
  context_.metadata.barrier(
      [this, weak = owner_.weak_from_this(), tell, done = std::move(done)](const Status& caught_up) mutable {
        const auto self = weak.lock();
        if (self && caught_up) return when_confirmed(std::move(done), tell);
        done(fail(ErrorCode::kNotLeader));
      });
}

void LeaderReads::find_time(std::int64_t timestamp_ms, storage::OffsetDone done) {
  when_confirmed(std::move(done), [this, timestamp_ms](storage::OffsetDone respond) {
    storage::find_record(segment_, timestamp_ms, leader_.high_watermark(), context_.reader.decompressed(),
                         std::move(respond));
  });
}

void LeaderReads::read_anywhere(Offset from, storage::BatchesDone on_plain) {
  auto done = [&reader = context_.reader, id = owner_.partition(), marks = watermarks(),
               on_plain = std::move(on_plain)](Result<storage::Batches> batches) mutable {
    if (batches && marks.last_stable < marks.high) storage::drop_from(marks.last_stable, *batches);
    reader.empty_aborted(
        id, std::move(batches), marks.aborts_version,
        [&reader, on_plain = std::move(on_plain)](Result<storage::Batches> committed) mutable {
          on_plain(committed ? storage::plain(std::move(*committed), reader.decompressed()) : std::move(committed));
        });
  };
  if (from >= leader_.base()) return leader_.read(from, limits::kGroupReadBytes, std::move(done));
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(owner_.partition());
  const metadata::SegmentInfo* segment = partition ? partition->segment_at(from) : nullptr;
  if (segment == nullptr || !segment->sealed()) {
    return done(fail(ErrorCode::kUnavailable, "the segment at the cursor is not known here yet"));
  }
  context_.reader.read_sealed(*partition, *segment, from, limits::kGroupReadBytes, std::move(done));
}

}  // namespace walrus::leader
