#include "cursors/group.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <list>
#include <utility>

#include "cursors/work_group.h"

namespace walrus::cursors {

namespace {

std::unexpected<Error> refuse_lease() {
  return fail(ErrorCode::kRefused, "the group is read with READ; QUEUE makes it a work queue");
}

}  // namespace

Group::Group(std::shared_ptr<const GroupContext> context, std::string name, const metadata::GroupInfo& stored)
    : context_(std::move(context)),
      name_(std::move(name)),
      record_(context_->loop, stored),
      reads_(stored.reads),
      active_minutes_(stored.active_minutes) {}

Group::~Group() = default;

std::shared_ptr<Group> Group::make(const std::shared_ptr<const GroupContext>& context, std::string name,
                                   const metadata::GroupInfo& stored, Offset position) {
  std::shared_ptr<Group> group(new Group(context, std::move(name), stored));
  GroupCursor::Source source = context->records;
  source.moved = [weak = std::weak_ptr(group)] {
    if (const auto self = weak.lock()) self->on_moved();
  };
  group->cursor_ = std::make_shared<GroupCursor>(position, std::move(source));
  if (stored.queue) group->work_ = std::make_unique<WorkGroup>(*group, *stored.queue, position);
  return group;
}

Offset Group::position() const { return work_ ? work_->offset() : cursor_->position(); }

std::size_t Group::on_lease() const { return work_ ? work_->on_lease() : 0; }

bool Group::holds_dead_letters() const { return work_ && work_->holds_dead_letters(); }

void Group::on_moved() {
  record_.mark_changed();
  context_->changed(shared_from_this(), Urgency::kSoon);
}

void Group::respond_when_written(GroupDone done) {
  if (record_.has(position()) && !record_.deleting()) return done(record_.response());
  record_.await_written(std::move(done));
  context_->changed(shared_from_this(), Urgency::kNow);
}

Status Group::usable() const {
  if (frozen_) return fail(ErrorCode::kNotLeader);
  if (record_.deleting()) return fail(ErrorCode::kUnavailable, fmt::format("group {} is being deleted", name_));
  return {};
}

void Group::execute(const GroupCall& call, GroupDone done) {
  used_at_ = context_->loop.turn_time();
  if (call.is<verbs::Forget>()) return forget(std::move(done));
  if (Status status = usable(); !status) return done(fail(status.error()));
  if (!work_ && call.is<verbs::Read, verbs::Commit>()) reads_ = true;
  if (work_) work_->follow_configs();
  if (call.is<verbs::Read>()) {
    return serve({.call = call, .until = context_->loop.now() + call.wait, .done = std::move(done)});
  }
  if (const auto* verb = call.as<verbs::Commit>()) return commit(verb->offset, std::move(done));
  if (const auto* verb = call.as<verbs::Seek>()) return seek(verb->offset, std::move(done));
  if (call.is_of_share_member()) return execute_for_share_member(call, std::move(done));
  execute_for_work_queue(call, std::move(done));
}

void Group::execute_for_work_queue(const GroupCall& call, GroupDone done) {
  if (const auto* verb = call.as<verbs::ConfigureQueue>()) {
    return as_work_queue().configure(verb->change, std::move(done));
  }
  if (call.is<verbs::EndQueue>()) return end_work_queue(std::move(done));
  if (reads_ && call.is<verbs::Share, verbs::Lease>()) return done(refuse_lease());
  if (const auto* verb = call.as<verbs::Share>()) {
    const bool is_new = !work_;
    return as_work_queue().share(is_new, verb->user.get(), std::move(done));
  }
  if (call.is<verbs::Lease>()) {
    renew_share_queue();
    return as_work_queue().lease(call, std::move(done));
  }
  if (const auto* verb = call.as<verbs::Ack>()) {
    if (!work_) return done(fail(ErrorCode::kRefused, "the group is no work queue"));
    return work_->acknowledge(verb->spans, std::move(done));
  }
  if (!work_) return done(fail(ErrorCode::kConflict, "the record is not on lease"));
  if (const auto* verb = call.as<verbs::Nack>()) return work_->give_up(*verb, std::move(done));
  work_->extend(std::get<verbs::Extend>(call.verb), std::move(done));
}

void Group::execute_for_share_member(const GroupCall& call, GroupDone done) {
  if (!work_) return done(fail(ErrorCode::kNotFound, "the group is no work queue"));
  if (const auto* verb = call.as<verbs::Acknowledge>()) return work_->acknowledge(*verb, std::move(done));
  if (const auto* verb = call.as<verbs::Release>()) return work_->release(verb->holder, std::move(done));
  if (const auto* verb = call.as<verbs::TakeTurn>()) return done(work_->take_turn(verb->holder));
  if (const auto* verb = call.as<verbs::EndTurn>()) {
    work_->end_turn(verb->holder);
    return done(GroupResponse());
  }
  work_->lease(call, std::move(done));
}

/// Workers that use other protocols are not members of the share group. So while they wait for records, the queue is
/// marked as changed from time to time, which keeps it from expiring.
void Group::renew_share_queue() {
  if (!record_.stored().of_share_group() || used_at_ < next_renewal_) return;
  next_renewal_ = used_at_ + std::chrono::minutes(10);
  on_moved();
}

WorkGroup& Group::as_work_queue() {
  if (work_) return *work_;
  work_ =
      former_work_ ? std::move(former_work_) : std::make_unique<WorkGroup>(*this, metadata::QueueInfo{}, position());
  work_->restart(cursor_->position());
  reads_ = false;
  on_moved();
  return *work_;
}

/// The group goes on at its oldest record that is not done.
void Group::end_work_queue(GroupDone done) {
  if (work_) {
    record_.begin_generation();
    cursor_->move_to(work_->offset());
    work_->retire();
    former_work_ = std::move(work_);
    parked_.fail_all(refuse_lease().error());
  }
  reads_ = true;
  record_.mark_changed();
  respond_when_written(std::move(done));
}

// Reading.

void Group::serve(PendingRead read) {
  if (read.was_parked && read.call.reader && read.call.reader->ending()) {
    respond_empty(std::move(read.done));
    return wake_later();
  }
  if (work_ && read.call.is<verbs::Read>()) {  // the group may have become a work queue while the read was parked
    read.done(fail(ErrorCode::kInvalidArgument, "the group is a work queue: LEASE gives its records"));
    return wake_later();
  }
  if (work_) return work_->serve(std::move(read));
  if (!read.call.is<verbs::Read>()) {
    read.done(refuse_lease());
    return wake_later();
  }
  if (position() >= readable_end()) return park(std::move(read));
  read_records(std::move(read));
}

void Group::read_records(PendingRead read) {
  const auto verb = std::get<verbs::Read>(read.call.verb);
  cursor_->read(verb.max_records, verb.max_bytes, verb.advance,
                [weak = weak_from_this(), read = std::move(read)](Result<CursorRead> found) mutable {
                  const auto self = weak.lock();
                  if (!self || !found) {
                    read.done(fail(found ? Error{ErrorCode::kNotLeader, {}} : found.error()));
                  } else if (found->batches.empty()) {
                    self->park(std::move(read));
                  } else {
                    read.done(GroupResponse{.first = found->first,
                                            .next = found->next,
                                            .end = self->readable_end(),
                                            .batches = std::move(found->batches)});
                  }
                  if (self) self->wake_later();
                });
}

void Group::park(PendingRead read) {
  if (Status status = usable(); !status) return read.done(fail(status.error()));
  const io::TimePoint until = read.until;
  if (until <= context_->loop.now()) return respond_empty(std::move(read.done));
  parked_.add(std::move(read));
  context_->parked_until(until);
}

void Group::respond_empty(GroupDone done) const {
  done(GroupResponse{.first = position(), .next = position(), .end = readable_end()});
}

bool Group::has_more() const { return work_ ? work_->has_more() : position() < readable_end(); }

void Group::wake() {
  if (parked_.empty() || frozen_ || !has_more()) return;
  serve(parked_.take_first());
}

void Group::wake_later() {
  if (parked_.empty() || std::exchange(waking_, true)) return;
  context_->loop.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->waking_ = false;
    self->wake();
  });
}

std::optional<io::TimePoint> Group::expire(io::TimePoint now) {
  std::list<PendingRead> expired = parked_.take_expired(now);
  const std::optional<io::TimePoint> next = parked_.first_deadline();
  for (PendingRead& read : expired) respond_empty(std::move(read.done));
  if (!work_ || !usable()) return next;
  const std::optional<io::TimePoint> event = work_->expire();
  return next && event ? std::min(*next, *event) : (next ? next : event);
}

// Moving.

void Group::commit(Offset offset, GroupDone done) {
  if (work_) return done(fail(ErrorCode::kInvalidArgument, "the group is a work queue: ACK says what is done"));
  if (const Offset end = context_->records.high_watermark(); offset > end) {
    return done(fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", end)));
  }
  cursor_->skip_to(offset);
  respond_when_written(std::move(done));
}

void Group::seek(Offset offset, GroupDone done) {
  if (const Offset end = context_->records.high_watermark(); offset > end) {
    return done(fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", end)));
  }
  record_.begin_generation();
  if (work_) work_->restart(offset);
  cursor_->move_to(offset);
  respond_when_written(std::move(done));
  wake();
}

void Group::trim(Offset start) {
  cursor_->skip_to(start);
  if (work_) work_->trim(start);
}

void Group::reset(Offset start, GroupDone done) {
  if (Status status = usable(); !status) return done(fail(status.error()));
  active_minutes_ = 0;
  seek(start, std::move(done));
}

void Group::forget(GroupDone done) {
  if (frozen_) return done(fail(ErrorCode::kNotLeader));
  record_.begin_deletion();
  cursor_->freeze();  // its readers retry, and find the group that comes next under this name
  parked_.fail_all(usable().error());
  respond_when_written(std::move(done));
}

// The group's end at this node.

void Group::freeze() {
  frozen_ = true;
  cursor_->freeze();
  parked_.fail_all({ErrorCode::kNotLeader, {}});
}

void Group::hand_over_leases() {
  if (on_lease() == 0 || record_.deleting() || record_.ended()) return;
  work_->hand_over();
  on_moved();
}

void Group::fail_waiters() { parked_.fail_all({ErrorCode::kUnavailable, "the node is stopping"}); }

void Group::end() {
  freeze();
  record_.end();
}

// Raft.

void Group::write_activity(metadata::CommitCursors::Position& to) {
  const io::TimePoint now = context_->loop.turn_time();
  const metadata::PartitionPtr partition = context_->view()->find_partition(context_->partition);
  const Offset start = partition ? partition->start() : Offset();  // a trim moves the cursor too, and is no use of it
  const bool has_advanced = position() > std::max(record_.stored().offset, start);
  if (has_advanced && active_minutes_ < metadata::GroupInfo::kMinutesOfUse && now >= next_active_minute_) {
    ++active_minutes_;
    next_active_minute_ = now + std::chrono::minutes(1);
  }
  if (context_->view()->has(metadata::Feature::kOneGroupName)) to.set_active_minutes(active_minutes_);
}

void Group::write(metadata::CommitCursors::Position& to) {
  to.set_topic_id(context_->partition.value());
  to.set_epoch(context_->epoch.value());
  to.set_group(name_);
  to.set_offset(position().value());
  to.set_reads(reads_);
  if (name_ == metadata::kSharedGroup) write_activity(to);
  if (work_) work_->write(to);
  record_.write(to);
}

}  // namespace walrus::cursors
