#include "cursors/cursor_flusher.h"

#include <algorithm>
#include <utility>

namespace walrus::cursors {

namespace {
constexpr auto kRetryDelay = std::chrono::milliseconds(20);
// A proposal that is too large would be retried forever. The last group that is added to one may be a full work queue,
// with the longest names of a group, a topic and two users.
static_assert(limits::kMaxGroupBytesPerProposal + kMaxQueueBytes + 7 * limits::kKiB <= limits::kMaxCommandBytes);

/// Clears the fields that nodes without Feature::kQueueUsers would not store.
void clear_newer_fields(metadata::QueueState& queue) {
  queue.mutable_settings()->clear_dead_topic_set_by();
  queue.mutable_settings()->clear_subscriber();
  queue.mutable_settings()->clear_subscriber_wrote();
  for (auto& failure : *queue.mutable_failures()) failure.clear_before_last();
  for (auto& lease : *queue.mutable_leases()) lease.clear_before_last();
}
}  // namespace

void CursorFlusher::touch(const std::shared_ptr<Group>& group, Urgency urgency) {
  if (!std::exchange(group->queued, true)) queue_.push_back(group);
  if (urgency == Urgency::kNow) return propose_soon();
  if (timer_.armed() || proposing_ || propose_posted_) return;
  timer_ = loop_.after(limits::kCursorFlushInterval, [this] { propose(); });
}

void CursorFlusher::flush(io::Done done) {
  if (queue_.empty() && !proposing_) return done({});
  flushes_.push_back({.queue_end = dequeued_ + queue_.size(), .done = std::move(done)});
  propose_soon();
}

/// Proposes at the end of this turn of the loop, so that commits that arrive together share a proposal.
void CursorFlusher::propose_soon() {
  if (proposing_ || std::exchange(propose_posted_, true)) return;
  timer_.cancel();
  loop_.post([this] {
    propose_posted_ = false;
    if (!proposing_) propose();
  });
}

CursorFlusher::Batch CursorFlusher::take_batch(metadata::CommitCursors& commit) {
  Batch batch;
  std::size_t bytes = 0;
  while (!queue_.empty() && batch.size() < limits::kMaxGroupsPerProposal && bytes < limits::kMaxGroupBytesPerProposal) {
    std::shared_ptr<Group> group = std::move(queue_.front());
    queue_.pop_front();
    group->queued = false;
    ++dequeued_;
    if (group->record().ended() || !group->record().changed()) continue;
    metadata::CommitCursors::Position& position = *commit.add_positions();
    group->write(position);
    if (!metadata_.view()->has(metadata::Feature::kReadingGroups)) position.clear_reads();
    if (!metadata_.view()->has(metadata::Feature::kQueueUsers) && position.has_queue()) {
      clear_newer_fields(*position.mutable_queue());
    }
    bytes += position.ByteSizeLong();
    batch.push_back(std::move(group));
  }
  return batch;
}

void CursorFlusher::propose() {
  timer_.cancel();
  metadata::Command command;
  Batch batch = take_batch(*command.mutable_commit_cursors());
  if (batch.empty()) return finish_flushes({});
  proposing_ = true;
  metadata_.propose(std::move(command), [this, batch = std::move(batch)](const Result<metadata::Applied>& applied) {
    proposing_ = false;
    on_applied(batch, applied);
  });
}

void CursorFlusher::on_applied(const Batch& batch, const Result<metadata::Applied>& applied) {
  const Status outcome = applied ? Status() : fail(applied.error());
  const bool none_refused = metadata::outcome_of(applied).has_value();
  const metadata::ViewPtr view = metadata_.view();
  bool urgent = false;
  for (const std::shared_ptr<Group>& group : batch) {
    const metadata::PartitionPtr partition = view->find_partition(group->context().partition);
    const metadata::GroupInfo* const known = partition ? view->groups(*partition)->find(group->name()) : nullptr;
    // One position of a batch may be refused and another one accepted. If this node still owns the group, the group's
    // revision in the view tells which; if not, that revision may be the new owner's.
    const bool executed = none_refused || (partition && partition->last().epoch == group->context().epoch);
    GroupRecord& record = group->record();
    record.on_written(outcome, executed, known);
    if (!record.changed() || record.ended()) continue;
    if (!std::exchange(group->queued, true)) queue_.push_back(group);
    urgent = urgent || !record.only_moved();
  }
  finish_flushes(outcome);
  if (queue_.empty()) return;
  urgent = urgent || !flushes_.empty() ||
           std::ranges::any_of(queue_, [](const auto& group) { return !group->record().only_moved(); });
  if (!outcome) {
    timer_ = loop_.after(kRetryDelay, [this] { propose(); });
  } else if (urgent) {
    propose();
  } else {
    timer_ = loop_.after(limits::kCursorFlushInterval, [this] { propose(); });
  }
}

void CursorFlusher::finish_flushes(const Status& status) {
  std::vector<io::Done> done;
  std::erase_if(flushes_, [&](Flush& flush) {
    if (status && flush.queue_end > dequeued_) return false;
    done.push_back(std::move(flush.done));
    return true;
  });
  for (io::Done& one : done) one(status);
}

}  // namespace walrus::cursors
