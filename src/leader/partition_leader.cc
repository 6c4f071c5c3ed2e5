#include "leader/partition_leader.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "leader/replica_identity.h"
#include "leader/resume_facts.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/partitions/known_end.h"
#include "peer.pb.h"
#include "storage/record_search.h"
#include "storage/transaction_batch.h"

namespace walrus::leader {

namespace {

constexpr auto kIdleAfter = std::chrono::seconds(1);

/// How long ago a resumed segment got its first record, by the wall clock and that record's time; 0 and -1 mean that
/// its writer did not know it. If a clock was wrong, or the writer copies old records, the segment is rolled too early
/// or too late, once; no record is lost.
io::Duration age_of(const storage::Segment& segment, const io::Loop& loop) {
  const bool known = segment.times() && segment.times()->first_ms > 0;
  const std::int64_t age_ms = known ? loop.wall_ms() - segment.times()->first_ms : 0;
  constexpr std::int64_t kMaxAgeMs = std::chrono::milliseconds(std::chrono::years(1)).count();
  return std::chrono::milliseconds(std::clamp<std::int64_t>(age_ms, 0, kMaxAgeMs));
}

}  // namespace

Result<std::shared_ptr<PartitionLeader>> PartitionLeader::open(const LeaderContext& context,
                                                               const metadata::PartitionInfo& partition,
                                                               bool from_before) {
  const metadata::SegmentInfo& last = partition.last();
  WALRUS_ASSERT(last.leader == context.options.self && last.state == metadata::SegmentState::kOpen);
  // `partition` may be from an earlier view. The leader gets all changes after the current one.
  const metadata::PartitionPtr now = context.metadata.view()->find_partition(partition.id);
  if (!now || now->last().epoch != last.epoch || now->last().state != last.state) return fail(ErrorCode::kNotLeader);
  if (!may_act_as_replica(*context.metadata.view(), &last, context.options)) {
    return fail(ErrorCode::kNotLeader, "the disk of the segment's leader was replaced");
  }
  const auto opened = context.store.open_segment({partition.id, last.id}, last.base);
  ResumeFacts facts = resume_facts(context, partition, opened);
  facts.from_before = from_before;
  const auto seal = [&](SealRequests::Recoverer recoverer, std::string_view why) {
    return context.seals.ask(partition.id, last.epoch, recoverer, why);
  };
  switch (decide_resume(facts)) {
    case Resume::kFail:
      return fail(opened.error());
    case Resume::kSealElsewhere: {
      const std::string why = (opened ? (*opened)->status().error() : opened.error()).message();
      const bool waits = !context.backoff->allows_end(partition.id, last.epoch, false);
      const bool requested = waits || seal(SealRequests::Recoverer::kAnother, why);
      return fail(ErrorCode::kUnavailable,
                  (requested ? "another replica is to go on: " : "no other replica is up: ") + why);
    }
    case Resume::kSealHere:
      seal(SealRequests::Recoverer::kSelf,
           facts.promised || facts.replicated ? "its leader was restarted" : "unsynced records may be lost");
      return fail(ErrorCode::kNotLeader, "the segment is sealed first");
    case Resume::kReadOnly: {
      std::shared_ptr<PartitionLeader> leader(new PartitionLeader(context, partition, **opened));
      leader->report_missing_records();
      return leader;
    }
    case Resume::kLead:
      break;
  }
  if (last.transferred()) context.stop_following({partition.id, last.id});
  std::shared_ptr<PartitionLeader> leader(new PartitionLeader(context, partition, **opened));
  leader->follow(*now);
  leader->followers_full_ = !leader->placement_.check_follower_space();
  leader->leader_.watch([raw = leader.get()] { raw->on_progress(); });
  leader->leader_.watch_lagging([raw = leader.get()] { raw->roll_without_slow_replicas(); });
  leader->on_progress();  // its promise may have failed already
  leader->transactions_.follow();
  return leader;
}

PartitionLeader::PartitionLeader(const LeaderContext& context, const metadata::PartitionInfo& partition,
                                 storage::Segment& segment)
    : context_(context),
      partition_(partition.id),
      name_(partition.name),
      segment_id_(partition.last().id),
      policy_(*partition.topic, context.options.segment_entries),
      filled_since_(context.loop.now() - age_of(segment, context.loop)),
      segment_(segment),
      leader_(context.loop, context.transport, segment,
              {.epoch = partition.last().epoch,
               .nodes = partition.last().replicas,
               .self = context.options.self,
               .version = context.metadata.view()->version(),
               .commit_times = &context.options.counters->replications,
               .identical = partition.last().transferred(),
               .bundler = context.bundler}),
      producers_(context.loop, context.reader, context.producers, context.metadata, partition.id, segment.end(),
                 [this](Offset from, storage::BatchesDone done) {
                   leader_.read(from, limits::kGroupReadBytes, std::move(done));
                 }),
      transactions_(context.loop, context.metadata, producers_, context.transactions,
                    {.partition = partition.id,
                     .epoch = partition.last().epoch,
                     .append = [this](std::string marker) { return append_marker(std::move(marker)); },
                     .high_watermark = [this] { return high_watermark(); },
                     .last_stable_moved = [this] { wake_readers(); }}),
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
                                              context_.options.counters->dead_letters[{name_, group}];
                                          ++count.all;
                                          if (dropped) ++count.dropped;
                                        }},
              context.metadata),
      waiters_(context.loop) {}

cursors::GroupCursor::Source PartitionLeader::records() {
  return {.readable_end = [this] { return watermarks().last_stable; },
          .read = [this](Offset from, storage::BatchesDone done) { read_anywhere(from, std::move(done)); },
          .moved = [] {},
          .high_watermark = [this] { return high_watermark(); }};
}

void PartitionLeader::report_missing_records() {
  const Offset end = segment_.durable_end();
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(partition_);
  const Offset known = partition ? metadata::known_end(*view, *partition) : end;
  missing_records_ = {
      ErrorCode::kCorrupt,
      fmt::format("the only copy of the topic's newest records ends at offset {}, where there were more: "
                  "RECOVER {} lose-data goes on from there",
                  end, name_)};
  const std::string missing =
      known > end ? fmt::format("and {} to {} are missing", end, known.value() - 1) : "where damage begins";
  log::error(
      "topic {} segment {}: the only copy ends at offset {}, {}. It can be read up to there, but not appended to",
      name_, segment_id_, end, missing);
  log::error("topic {}: put the right files back, or give up the rest with RECOVER {} lose-data", name_, name_);
}

Status PartitionLeader::may_read(std::string_view group) const {
  if (!missing_records_) return serves(Isolation::kReadCommitted);
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(partition_);
  if (!partition) return fail(ErrorCode::kNotLeader);
  if (!metadata::knows_past(view->groups(*partition)->get(group), leader_.high_watermark())) return {};
  return fail(*missing_records_);
}

Status PartitionLeader::append(std::string& batch, const AppendConditions& conditions,
                               replication::SegmentLeader::AppendDone& done) {
  if (conditions.transaction) {
    transactions_.follow();  // the marker of the producer's last transaction comes first
    policy_.note_transaction();
  }
  if (state_ != State::kLeading) return fail(ErrorCode::kNotLeader);
  if (missing_records_) return fail(*missing_records_);
  if (conditions.mirrored == topic_->mirror.empty()) return fail(metadata::wrong_writer(*topic_));
  if (conditions.mirrored) policy_.note_gap(conditions.records - storage::record_count(batch));
  if (conditions.conditional()) {
    WALRUS_ASSIGN(const bool handled, refuse_or_deduplicate(conditions, done));
    if (handled) return {};
  }
  if (followers_full_) WALRUS_TRY(admit_on_full_followers(batch));
  if (rolls_at(policy_.before_append(fill(), conditions.records, batch.size()))) {
    start_roll();
    return fail(ErrorCode::kNotLeader);
  }
  const Offset first = leader_.end();
  if (conditions.outcome_wait > io::Duration(0)) done = awaiting_outcome(conditions, std::move(done));
  if (const Status appended = leader_.append(batch, conditions.records, done); !appended) {
    if (!replicated() && !segment_.status()) return segment_.status();  // the roll of the failed segment is delayed
    const bool of_disk = appended.error().code == ErrorCode::kDiskFull || appended.error().code == ErrorCode::kIo;
    return of_disk ? leave_full_disks(appended.error(), true) : appended;
  }
  idle_from_ = context_.loop.turn_time() + kIdleAfter;
  if (first == leader_.base()) filled_since_ = context_.loop.turn_time();
  if (conditions.producer) producers_.note(*conditions.producer, conditions.records, first);
  if (conditions.transaction) transactions_.note(conditions.producer->id, first);
  if (rolls_at(policy_.by_records(entries() + 1))) start_roll();
  return {};
}

Result<Offset> PartitionLeader::append_marker(std::string marker) {
  const Offset offset = leader_.end();
  replication::SegmentLeader::AppendDone unwatched = [](const Result<Offset>&) {};
  WALRUS_TRY(append(marker, {.records = 1}, unwatched));
  return offset;
}

Result<peer::ProducersReply> PartitionLeader::describe_producers() {
  if (sealing_or_retired()) return fail(ErrorCode::kNotLeader);
  WALRUS_ASSIGN(const producers::ProducerTable* table, producers_.load());
  peer::ProducersReply described;
  table->write(described, context_.loop.now());
  return described;
}

replication::SegmentLeader::AppendDone PartitionLeader::awaiting_outcome(const AppendConditions& conditions,
                                                                         replication::SegmentLeader::AppendDone done) {
  const AppendOutcomes::Append append{.partition = partition_,
                                      .segment = segment_id_,
                                      .first = leader_.end(),
                                      .end = leader_.end() + conditions.records,
                                      .min_replicas = std::min<std::size_t>(min_insync_, leader_.replicas()),
                                      .deadline = context_.loop.turn_time() + conditions.outcome_wait};
  return [outcomes = context_.outcomes, weak = weak_from_this(), append,
          done = std::move(done)](Result<Offset> first) mutable {
    if (first || first.error().code != ErrorCode::kOutcomeUnknown) return done(std::move(first));
    auto high_watermark = [weak]() -> std::optional<Offset> {
      const auto self = weak.lock();
      return self && !self->leader_.ended() ? std::optional(self->high_watermark()) : std::nullopt;
    };
    outcomes->await(append, std::move(high_watermark), std::move(first.error()), std::move(done));
  };
}

Result<bool> PartitionLeader::refuse_or_deduplicate(const AppendConditions& conditions,
                                                    replication::SegmentLeader::AppendDone& done) {
  std::optional<Error> refused;
  if (conditions.producer) {
    const auto found = producers_.check(*conditions.producer, conditions.records);
    if (!found && !is_verdict(found.error().code)) return fail(found.error());
    // A batch that was written stays acknowledged, even if its producer or token was fenced since.
    if (found && *found) {
      leader_.when_committed(**found + conditions.records,
                             [first = **found, done = std::move(done)](Status status) mutable {
                               if (!status) return done(fail(status.error()));
                               done(first);
                             });
      return true;
    }
    const Status accepted =
        found ? transactions_.check(*conditions.producer, conditions.transaction) : fail(found.error());
    if (!accepted && !is_verdict(accepted.error().code)) return fail(accepted.error());
    if (!accepted) refused = accepted.error();
  }
  if (conditions.token && !(refused && refused->code == ErrorCode::kDuplicate)) {
    const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(partition_);
    if (partition && *conditions.token < partition->token) {
      return fail(ErrorCode::kTokenFenced, fmt::format("at least {}", partition->token));
    }
  }
  if (refused) {
    refuse(*std::move(refused), std::move(done));
    return true;
  }
  if (!conditions.expected_end || *conditions.expected_end == leader_.end()) return false;
  // The error names the end, so everything before it has to be committed first.
  leader_.when_committed(leader_.end(), [weak = weak_from_this(), end = leader_.end(),
                                         done = std::move(done)](const Status& committed) mutable {
    const auto self = weak.lock();
    if (!self || !committed) return done(fail(ErrorCode::kNotLeader));  // nothing was written; the next leader decides
    self->refuse({ErrorCode::kUnexpectedEnd, fmt::format("the topic ends at {}", end)}, std::move(done));
  });
  return true;
}

/// A quorum confirms first that this node leads: a leader that was replaced without knowing it would refuse batches
/// based on stale state.
void PartitionLeader::refuse(Error verdict, replication::SegmentLeader::AppendDone done) {
  leader_.confirm([verdict = std::move(verdict), done = std::move(done)](const Status& confirmed) mutable {
    if (!confirmed) return done(fail(confirmed.error()));
    done(fail(std::move(verdict)));
  });
}

void PartitionLeader::when_confirmed(auto done, auto then) {
  leader_.confirm(
      [weak = weak_from_this(), done = std::move(done), then = std::move(then)](const Status& confirmed) mutable {
        const auto self = weak.lock();
        if (!self || (confirmed && self->sealing_or_retired())) return done(fail(ErrorCode::kNotLeader));
        if (!confirmed) return done(fail(confirmed.error()));
        then(std::move(done));
      });
}

void PartitionLeader::await_appended(storage::OffsetDone done) {
  when_confirmed(std::move(done), [this](storage::OffsetDone respond) {
    if (missing_records_) return respond(fail(*missing_records_));
    const Offset end = leader_.end();
    leader_.when_committed(end, [end, respond = std::move(respond)](const Status& status) mutable {
      if (!status) return respond(fail(status.error()));
      respond(end);
    });
  });
}

void PartitionLeader::take(std::uint32_t max_records, std::size_t max_bytes, cursors::TakeDone done) {
  when_confirmed(std::move(done), [this, max_records, max_bytes](cursors::TakeDone respond) {
    if (Status may = may_read(metadata::kSharedGroup); !may) return respond(fail(may.error()));
    groups_.shared().cursor().take(max_records, max_bytes, std::move(respond));
  });
}

void PartitionLeader::group(cursors::GroupCall call, cursors::GroupDone done) {
  if (sealing_or_retired()) return done(fail(ErrorCode::kNotLeader));
  // Moving or deleting the group would hide that there were more records.
  if (Status may = may_read(call.group); !may) return done(fail(may.error()));
  if (call.never_confirmed()) return groups_.execute(call, std::move(done));
  if (!call.confirmed_first()) return change_group(call, std::move(done));
  when_confirmed(std::move(done), [this, call = std::move(call)](cursors::GroupDone respond) {
    groups_.execute(call, std::move(respond));
  });
}

/// A change that goes through Raft needs no confirmation: the epoch keeps a replaced leader out. An immediate response
/// (a refusal, or "already so") comes from this node's state alone, so a quorum confirms first that this node leads.
void PartitionLeader::change_group(const cursors::GroupCall& call, cursors::GroupDone done) {
  const auto at_once = std::make_shared<bool>(true);
  groups_.execute(call, [weak = weak_from_this(), at_once,
                         done = std::move(done)](Result<cursors::GroupResponse> response) mutable {
    const auto self = weak.lock();
    if (!*at_once || !self) return done(std::move(response));
    self->when_confirmed(std::move(done), [response = std::move(response)](cursors::GroupDone respond) mutable {
      respond(std::move(response));
    });
  });
  *at_once = false;
}

void PartitionLeader::state(OpenStateDone done) {
  when_confirmed(std::move(done), [this](OpenStateDone respond) {
    respond(OpenSegmentState{.high_watermark = high_watermark(),
                             .cursor = groups_.shared().position(),
                             .default_fsync = context_.options.fsync,
                             .damage = missing_records_ ? missing_records_->detail : std::string(),
                             .last_stable = watermarks().last_stable,
                             .held_back_by = std::string(transactions_.oldest_unstable()),
                             .version = context_.metadata.view()->version()});
  });
}

void PartitionLeader::read(Offset from, std::size_t max_bytes, Isolation isolation, TailReadDone done) {
  if (from < leader_.base()) return done(fail(ErrorCode::kNotLeader, "an earlier segment holds it"));
  if (Status served = serves(isolation); !served) return done(fail(served.error()));
  if (missing_records_ && from > high_watermark()) return done(fail(*missing_records_));  // not out of range
  if (from < watermarks().readable_end(isolation)) return read_up_to_end(from, max_bytes, isolation, std::move(done));
  when_confirmed(std::move(done), [this, from, max_bytes, isolation](TailReadDone respond) {
    read_up_to_end(from, max_bytes, isolation, std::move(respond));
  });
}

void PartitionLeader::read_up_to_end(Offset from, std::size_t max_bytes, Isolation isolation, TailReadDone done) {
  const Watermarks marks = watermarks();
  if (from >= marks.readable_end(isolation)) return done(TailRead::of({}, marks));
  segment_.read(from, marks.readable_end(isolation), max_bytes,
                [marks, done = std::move(done)](Result<storage::Batches> batches) mutable {
                  if (!batches) return done(fail(batches.error()));
                  done(TailRead::of(std::move(*batches), marks));
                });
}

void PartitionLeader::await_end(Isolation isolation, Offset beyond, io::Duration hold, WatermarksDone done) {
  if (sealing_or_retired()) return done(fail(ErrorCode::kNotLeader));
  if (Status served = serves(isolation); !served) return done(fail(served.error()));
  waiters_.add(isolation, beyond, hold, watermarks(), std::move(done));
}

void PartitionLeader::find_end(Isolation isolation, storage::OffsetDone done) {
  if (Status served = serves(isolation); !served) return done(fail(served.error()));
  const auto tell = [this, isolation](storage::OffsetDone respond) {
    transactions_.follow();
    respond(watermarks().readable_end(isolation));
  };
  if (watermarks().readable_end(isolation) == high_watermark()) return when_confirmed(std::move(done), tell);
  // The transaction that holds the last stable offset back may have been committed a moment ago.
  context_.metadata.barrier([weak = weak_from_this(), tell, done = std::move(done)](const Status& caught_up) mutable {
    const auto self = weak.lock();
    if (self && caught_up) return self->when_confirmed(std::move(done), tell);
    done(fail(ErrorCode::kNotLeader));
  });
}

void PartitionLeader::find_time(std::int64_t timestamp_ms, storage::OffsetDone done) {
  when_confirmed(std::move(done), [this, timestamp_ms](storage::OffsetDone respond) {
    storage::find_record(segment_, timestamp_ms, high_watermark(), context_.reader.decompressed(), std::move(respond));
  });
}

void PartitionLeader::read_anywhere(Offset from, storage::BatchesDone on_plain) {
  auto done = [&reader = context_.reader, id = partition_, marks = watermarks(),
               on_plain = std::move(on_plain)](Result<storage::Batches> batches) mutable {
    if (batches && marks.last_stable < marks.high) storage::drop_from(marks.last_stable, *batches);
    reader.empty_aborted(
        id, std::move(batches), marks.aborts_version,
        [&reader, on_plain = std::move(on_plain)](Result<storage::Batches> committed) mutable {
          on_plain(committed ? storage::plain(std::move(*committed), reader.decompressed()) : std::move(committed));
        });
  };
  if (from >= leader_.base()) return leader_.read(from, limits::kGroupReadBytes, std::move(done));
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(partition_);
  const metadata::SegmentInfo* segment = partition ? partition->holding(from) : nullptr;
  if (segment == nullptr || !segment->sealed()) {
    return done(fail(ErrorCode::kUnavailable, "the segment at the cursor is not known here yet"));
  }
  context_.reader.read_sealed(*partition, *segment, from, limits::kGroupReadBytes, std::move(done));
}

void PartitionLeader::follow(const metadata::PartitionInfo& partition) {
  if (topic_ != partition.topic) {
    if (topic_ && !topic_->mirror.empty()) groups_.drop_mirrored();
    topic_ = partition.topic;
    policy_.follow(*topic_);
    min_insync_ = topic_->effective.min_insync_replicas;
    leader_.require_replicas(min_insync_);
  }
  policy_.follow_budget(*context_.metadata.view(), partition_);
  segment_.set_sync(partition.topic->options.fsync.value_or(context_.options.fsync));
}

}  // namespace walrus::leader
