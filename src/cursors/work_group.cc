#include "cursors/work_group.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/partition_id.h"
#include "cursors/group.h"
#include "cursors/record_run.h"
#include "cursors/share_leases.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/cursors/dead_letter_rules.h"
#include "metadata/state/cursors/queue_message.h"

namespace walrus::cursors {

namespace {

/// Even a LEASE without a wait time waits this long while records are being read for another LEASE: only after that
/// read is it known whether any records are left.
constexpr auto kWaitForOtherLease = std::chrono::seconds(1);

/// The stored queue, with its wall-clock times converted to this node's clock.
metadata::QueueInfo with_local_times(metadata::QueueInfo queue, std::int64_t now_ms, std::int64_t wall_ms) {
  const std::int64_t longest = limits::kMaxLeaseTime / std::chrono::milliseconds(1);
  for (metadata::QueueFailure& failure : queue.failures) {
    failure.due_ms = now_ms + std::clamp<std::int64_t>(failure.due_ms - wall_ms, 0, longest);
  }
  queue.handed_over_ms = now_ms - std::clamp<std::int64_t>(wall_ms - queue.handed_over_ms, 0, longest);
  return queue;
}

metadata::QueueSettings changed_by(const protocol::QueueArguments& change, metadata::QueueSettings settings) {
  settings.lease_ms = change.visible_ms.value_or(settings.lease_ms);
  settings.max_attempts = change.max_attempts.value_or(settings.max_attempts);
  settings.retry_delay_ms = change.delay_ms.value_or(settings.retry_delay_ms);
  settings.in_flight = change.in_flight.value_or(settings.in_flight);
  settings.dead_topic = change.dead_topic.value_or(settings.dead_topic);
  return settings;
}

/// An added partition is treated like the topic's first one, so that its records are not dropped by default settings.
metadata::QueueSettings settings_of_new_share_queue(const Group& group) {
  const metadata::ViewPtr view = group.context().view();
  const metadata::PartitionPtr first = view->find_partition(group.context().topic);
  const bool is_added = first && created_at(first->id) != created_at(group.context().partition);
  if (!is_added || !metadata::has_share_queue(*view, *first, group.name())) return metadata::share_queue_settings();
  return metadata::find_queue(*view, *first, group.name())->queue->settings;
}

}  // namespace

WorkGroup::WorkGroup(Group& group, const metadata::QueueInfo& stored, Offset position)
    : group_(group),
      queue_(with_local_times(stored, now_ms(), group.context().loop.wall_ms()), group.record().stored().offset),
      dead_letters_(group, queue_),
      own_settings_(stored.settings) {
  follow_configs();
  queue_.trim(position);
  group.context().call_at(group.context().loop.now());
}

std::int64_t WorkGroup::now_ms() const {
  return group_.context().loop.now().time_since_epoch() / std::chrono::milliseconds(1);
}

Offset WorkGroup::readable_end() const { return group_.context().records.readable_end(); }

std::weak_ptr<WorkGroup> WorkGroup::weak() { return group_.weak_part(this); }

bool WorkGroup::has_more() { return !leasing_ && queue_.next_run(now_ms(), 1, readable_end()).has_value(); }

void WorkGroup::write(metadata::CommitCursors::Position& to) const {
  metadata::QueueInfo state = queue_.state();
  for (metadata::QueueFailure& failure : state.failures) {  // by the wall clock, which other nodes know, too
    failure.due_ms = std::max<std::int64_t>(0, failure.due_ms - now_ms()) + group_.context().loop.wall_ms();
  }
  state.settings = own_settings_;
  if (handing_over_) {
    state.leases = queue_.leases(now_ms());
    state.handed_over_ms = group_.context().loop.wall_ms();
  }
  *to.mutable_queue() = metadata::to_message(state);
  if (handing_over_ && to.queue().ByteSizeLong() > kMaxQueueBytes) to.mutable_queue()->clear_leases();
}

metadata::QueueSettings WorkGroup::effective(metadata::QueueSettings own) const {
  return metadata::effective_settings(*group_.context().view(), group_.context().topic, group_.name(), std::move(own));
}

void WorkGroup::follow_configs() {
  if (!of_share_group()) return;
  metadata::QueueSettings settings = effective(own_settings_);
  if (settings == queue_.settings()) return;
  queue_.set_settings(std::move(settings));
  group_.context().call_at(group_.context().loop.now());  // other records may be dead letters now
}

void WorkGroup::share(bool is_new, const Principal* user, GroupDone done) {
  metadata::QueueSettings own = is_new ? settings_of_new_share_queue(group_) : own_settings_;
  own.of_share_group = true;
  if (user != nullptr) {
    const GroupContext& context = group_.context();
    own.subscriber_wrote = (own.subscriber_wrote && own.subscriber && own.subscriber->user == user->user) ||
                           metadata::principal_may(*context.view(), *user, metadata::Operation::kWrite, context.topic);
    own.subscriber = *user;
  }
  if (own != own_settings_) {
    own_settings_ = std::move(own);
    follow_configs();
    group_.record().mark_changed();
  }
  group_.respond_when_written(std::move(done));
}

void WorkGroup::configure(const protocol::QueueArguments& change, GroupDone done) {
  metadata::QueueSettings own = changed_by(change, own_settings_);
  if (change.dead_topic) {
    own.dead_topic_set_by = change.user && !own.dead_topic.empty() ? std::optional(*change.user) : std::nullopt;
  }
  metadata::QueueSettings settings = effective(own);
  if (changed_by(change, settings) != settings) {
    return done(
        fail(ErrorCode::kRefused, "a config of the share group sets this: change or delete it with kafka-configs"));
  }
  own_settings_ = std::move(own);
  queue_.set_settings(std::move(settings));
  group_.record().mark_changed();
  group_.respond_when_written(std::move(done));
  dead_letters_.move_all();
  group_.wake();
}

void WorkGroup::lease(const GroupCall& call, GroupDone done) {
  const io::Loop& loop = group_.context().loop;
  if (queue_.expire(now_ms())) group_.on_moved();
  PendingRead lease{.call = call, .until = loop.now() + call.wait, .done = std::move(done)};
  if (group_.record().stored().queue) return serve(std::move(lease));
  // Raft learns of a new work queue before any record is delivered: the ACK may come to another leader.
  group_.respond_when_written([weak = weak(), lease = std::move(lease)](const Result<GroupResponse>& written) mutable {
    const auto self = weak.lock();
    const Status status =
        self && written ? self->group_.usable() : fail(ErrorCode::kUnavailable, "the work queue is new");
    if (!status) return lease.done(fail(status.error()));
    lease.was_parked = true;  // its client may have given up meanwhile
    const bool in_time = self->group_.context().loop.now() < lease.until + limits::kCallTimeout;
    if (in_time) return self->serve(std::move(lease));
    lease.done(fail(ErrorCode::kUnavailable, "the work queue is new"));
  });
}

void WorkGroup::serve(PendingRead lease) {
  if (lease.call.is<verbs::Watch>()) {
    if (!has_more()) return group_.park(std::move(lease));
    lease.done(GroupResponse{.has_more = true});
    return group_.wake_later();
  }
  const verbs::Lease* const verb = lease.call.as<verbs::Lease>();
  const bool acquires = verb == nullptr;
  // A member of a share group waits with Watch: it may get records of another partition meanwhile.
  if (acquires && leasing_) return lease.done(GroupResponse());
  const auto run =
      leasing_ ? std::nullopt : queue_.next_run(now_ms(), acquires ? 1 : verb->max_records, readable_end());
  const io::TimePoint now = group_.context().loop.now();
  if (leasing_ && lease.until <= now) lease.until = now + kWaitForOtherLease;
  if (!run) return group_.park(std::move(lease));
  if (!acquires && verb->busy && queue_.at_last_attempt(run->first)) {
    lease.done(fail(ErrorCode::kConflict,
                    "the next record is at its last attempt: finish the others, then lease without busy=1"));
    return group_.wake_later();
  }
  leasing_ = true;
  if (!lease.was_parked) return read_for_lease(*run, std::move(lease));
  // A quorum confirmed this leader when the request came. That may be long ago: another leader may have been told since
  // that the record is done.
  group_.context().confirm([weak = weak(), run = *run, lease = std::move(lease)](const Status& confirmed) mutable {
    const auto self = weak.lock();
    if (self && confirmed) return self->read_for_lease(run, std::move(lease));
    if (self) self->leasing_ = false;
    lease.done(fail(confirmed ? Error{ErrorCode::kNotLeader, {}} : confirmed.error()));
    if (self) self->group_.wake_later();
  });
}

void WorkGroup::serve_again(PendingRead lease) {
  lease.was_parked = true;
  group_.context().loop.post([weak = weak(), lease = std::move(lease)]() mutable {
    const auto self = weak.lock();
    const Status usable = self ? self->group_.usable() : fail(ErrorCode::kNotLeader);
    if (!usable) return lease.done(fail(usable.error()));
    self->serve(std::move(lease));
  });
}

void WorkGroup::read_for_lease(WorkQueue::Run run, PendingRead lease) {
  const verbs::Lease* const verb = lease.call.as<verbs::Lease>();
  const bool acquires = verb == nullptr;
  storage::Batches cached;
  if (acquires) {
    cached = group_.cursor().kept().from(run.first);
  } else if (auto batch = group_.cursor().kept().take(run.first, run.count, verb->max_bytes)) {
    cached.push_back(*std::move(batch));
  }
  storage::BatchesDone on_read = [weak = weak(), run, acquires, from_cache = !cached.empty(),
                                  lease = std::move(lease)](Result<storage::Batches> batches) mutable {
    const auto self = weak.lock();
    if (!self || self->group_.frozen()) return lease.done(fail(ErrorCode::kNotLeader));
    self->leasing_ = false;
    if (batches && acquires) {
      self->acquire(std::move(lease), *batches, from_cache);
    } else if (batches) {
      self->grant(run, std::move(lease), std::move(*batches));
    } else {
      lease.done(fail(batches.error()));
    }
    self->group_.wake_later();
  };
  if (!cached.empty()) return on_read(std::move(cached));
  group_.context().records.read(run.first, std::move(on_read));
}

void WorkGroup::grant(WorkQueue::Run run, PendingRead lease, storage::Batches batches) {
  const auto verb = std::get<verbs::Lease>(lease.call.verb);
  const auto found = next_records(batches, run.first, run.count, verb.max_bytes);
  if (!found) return lease.done(fail(found.error()));
  if (found->first > run.first) {
    queue_.pass_over(run.first, found->first);
    group_.on_moved();
  }
  group_.cursor().kept().keep(batches, found->next);
  // While the records were read they may have been acknowledged, deleted or given up.
  const auto now = queue_.next_run(now_ms(), run.count, readable_end());
  if (found->empty() || !now || now->first != found->first) return serve_again(std::move(lease));
  if (verb.busy && queue_.at_last_attempt(now->first)) return serve_again(std::move(lease));
  run = {.first = found->first, .count = std::min(now->count, static_cast<std::uint32_t>(found->next - found->first))};
  const std::int64_t until = now_ms() + verb.visible_ms.value_or(queue_.settings().lease_ms);
  GroupResponse response{.first = run.first,
                         .next = run.first + run.count,
                         .end = readable_end(),
                         .batches = std::move(batches),
                         .attempts = queue_.grant(run, until, {}, verb.busy)};
  group_.context().call_at(time_of(until));
  lease.done(std::move(response));
}

void WorkGroup::acquire(PendingRead lease, const storage::Batches& batches, bool from_cache) {
  const Offset before = queue_.offset();
  GroupResponse response{.end = readable_end(), .lease_ms = queue_.settings().lease_ms};
  const Status acquired =
      acquire_records(queue_, batches, std::get<verbs::Acquire>(lease.call.verb), now_ms(), response);
  if (queue_.offset() != before) group_.on_moved();
  if (!acquired) return lease.done(fail(acquired.error()));
  if (!from_cache) group_.cursor().kept().keep(batches, response.next);
  response.has_more = has_more();
  group_.context().call_at(time_of(now_ms() + response.lease_ms));
  lease.done(std::move(response));
}

void WorkGroup::acknowledge(const verbs::Acknowledge& verb, GroupDone done) {
  if (const Status applied = apply_acknowledgements(queue_, verb, now_ms()); !applied) {
    return done(fail(applied.error()));
  }
  const std::uint32_t lease_ms = queue_.settings().lease_ms;
  group_.context().call_at(time_of(now_ms() + lease_ms));
  on_leases_ended([lease_ms, done = std::move(done)](Result<GroupResponse> written) mutable {
    // The acknowledgements must not be retried at the next leader: it would reject them as invalid, though they may
    // have taken effect.
    if (!written) return done(fail(ErrorCode::kOutcomeUnknown, written.error().detail));
    written->lease_ms = lease_ms;
    done(std::move(written));
  });
}

void WorkGroup::release(metadata::LeaseHolder holder, GroupDone done) {
  if (!queue_.release(holder, now_ms() + queue_.settings().retry_delay_ms)) return done(GroupResponse());
  on_leases_ended(std::move(done));
}

Result<GroupResponse> WorkGroup::take_turn(metadata::LeaseHolder holder) {
  if (!turns_.take(holder, group_.context().loop.now())) {
    return fail(ErrorCode::kConflict, "the member has a last attempt from another session");
  }
  return GroupResponse();
}

void WorkGroup::on_leases_ended(GroupDone done) {
  group_.record().mark_changed();
  group_.respond_when_written(std::move(done));
  if (const auto delay = queue_.settings().retry_delay_ms; delay > 0) {
    group_.context().call_at(time_of(now_ms() + delay));
  }
  dead_letters_.move_all();
  group_.wake();
}

void WorkGroup::acknowledge(const std::vector<protocol::OffsetSpan>& records, GroupDone done) {
  for (const protocol::OffsetSpan& span : records) {
    if (Offset(span.last) >= readable_end()) {
      return done(fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", readable_end())));
    }
  }
  bool can_ack = true;
  for (const protocol::OffsetSpan& span : records) {
    for (std::uint64_t offset = span.first; can_ack && offset <= span.last; ++offset) {
      can_ack = queue_.can_ack(Offset(offset));
      if (can_ack && queue_.ack(Offset(offset))) group_.record().mark_changed();
    }
  }
  if (!can_ack) {
    group_.context().changed(group_.shared_from_this(), Urgency::kSoon);
    return done(
        fail(ErrorCode::kRefused,
             fmt::format("too many records are done out of order; the oldest open one is {}", queue_.offset())));
  }
  group_.respond_when_written(std::move(done));
  group_.wake();
}

void WorkGroup::give_up(const verbs::Nack& nack, GroupDone done) {
  const std::int64_t due = now_ms() + nack.delay_ms.value_or(queue_.settings().retry_delay_ms);
  if (!queue_.nack(nack.offset, nack.attempt, due)) {
    return done(fail(ErrorCode::kConflict, "the record is not on lease, or with another worker by now"));
  }
  group_.context().call_at(time_of(due));
  on_leases_ended(std::move(done));
}

void WorkGroup::extend(const verbs::Extend& extension, GroupDone done) {
  const std::int64_t until = now_ms() + extension.visible_ms.value_or(queue_.settings().lease_ms);
  if (!queue_.extend(extension.offset, extension.attempt, until)) {
    return done(fail(ErrorCode::kConflict, "the record is not on lease, or with another worker by now"));
  }
  group_.context().call_at(time_of(until));
  done(GroupResponse{.first = queue_.offset(), .next = queue_.offset()});
}

std::optional<io::TimePoint> WorkGroup::expire() {
  follow_configs();
  if (queue_.expire(now_ms())) group_.on_moved();
  dead_letters_.move_all();
  group_.wake();
  const std::optional<std::int64_t> next = queue_.next_event_ms(now_ms());
  return next ? std::optional(time_of(*next)) : std::nullopt;
}

}  // namespace walrus::cursors
