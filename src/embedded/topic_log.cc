// Opening, appending and reading; the changes of the segments are in topic_changes.cc.
#include "embedded/topic_log.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace walrus::embedded {

/// Frees the batch's staging capacity at the end of the loop's turn, for all batches of the turn under one lock.
void TopicContext::release(StagedBatchPtr batch) {
  taken.push_back(std::move(batch));
  if (taken.size() > 1) return;
  loop.post([this] { staging.release(std::exchange(taken, {})); });
}

void TopicContext::finished(StagedBatch& batch, const Status& status) {
  if (!status) batch.error = status.error();
  for (StagedBatch::Callback& callback : batch.callbacks) {
    callback.done(status ? Result<Offset>(callback.offset) : fail(status.error()));
  }
  batch.callbacks.clear();
  if (--batch.round->unfinished > 0) return;
  batch.round->done.set();
  rounds.end(batch.round->mark);
}

TopicLog::TopicLog(TopicContext& context, PartitionId id)
    : context_(context), id_(id), sync_(context.sync), waits_(context.sync.always()) {}

Status TopicLog::open(const Catalog::Topic& known, std::vector<std::string>& damage) {
  start_ = known.start;
  retention_ = known.retention;
  for (const Catalog::Segment& segment : known.segments) {
    Segment found{segment.id, segment.base, nullptr, segment.newest_ms, {}, {}};
    auto opened = context_.store.open_segment({id_, segment.id}, segment.base);
    if (opened) {
      found.stored = *opened;
      if (const Status status = found.stored->status(); !status) found.damage = status.error().detail;
    } else {
      found.damage = opened.error().message();
    }
    if (!found.damage.empty()) {
      damage.push_back(
          fmt::format("topic '{}', segment {} from offset {}: {}", known.name, found.id, found.base, found.damage));
    }
    segments_.push_back(std::move(found));
  }
  if (segments_.empty()) return fail(ErrorCode::kCorrupt, fmt::format("topic '{}' has no segment", known.name));
  for (std::size_t i = 0; i + 1 < segments_.size(); ++i) {
    if (segments_[i].stored == nullptr) continue;
    if (!segments_[i].stored->sealed()) segments_[i].stored->seal();
    if (segments_[i].damage.empty() && end_of(i) < segments_[i + 1].base && start_ < segments_[i + 1].base) {
      damage.push_back(fmt::format("topic '{}', segment {}: {}", known.name, segments_[i].id, missing_after(i)));
    }
  }
  estimate_ages(known);
  Segment& last = last_segment();
  if (last.stored == nullptr) {
    unusable_ = Error{ErrorCode::kCorrupt, last.damage};
    staging.next = last.base;
  } else {
    if (last.stored->end() > last.base) {  // its last record came at an unknown time, but not later than now
      last.newest_ms = context_.loop.wall_ms();
      last.newest_at = context_.loop.now();
    }
    staging.next = next_after(last.stored->end());
    // A trim is always synced, while the records that it removed may be lost: then the topic continues after them.
    if (last.stored->end() < start_ && !last.stored->sealed()) last.stored->seal();
  }
  watch_last_segment();
  watch_clock();
  return {};
}

void TopicLog::watch_last_segment() {
  storage::Segment* stored = last_segment().stored;
  if (stored != nullptr) stored->watch([this] { on_changed(); });
}

Offset TopicLog::end_of(std::size_t segment) const {
  const bool open = segment + 1 == segments_.size();
  if (open) return visible_end();
  const storage::Segment* stored = segments_[segment].stored;
  return stored == nullptr ? segments_[segment].base : std::min(stored->end(), segments_[segment + 1].base);
}

std::string TopicLog::missing_after(std::size_t segment) const {
  const Offset next = segments_[segment + 1].base;
  return fmt::format("offsets {} to {} are missing, the topic goes on at {}", end_of(segment), next.value() - 1, next);
}

Offset TopicLog::visible_end() const {
  const storage::Segment* open = segments_.back().stored;
  if (open == nullptr) return segments_.back().base;
  if (!open->status()) return next_after(safe_end());
  const Offset end = open->end();
  if (!waits()) return next_after(end);
  // Records that nobody waited for, under an earlier policy, could be read at once. They stay readable.
  return next_after(std::max(open->durable_end(), std::min(staging.unawaited_end.load(), end)));
}

std::optional<Offset> TopicLog::known_end() const {
  if (unusable_) return std::nullopt;
  return visible_end();
}

Status TopicLog::usable() const {
  if (removed_) return fail(ErrorCode::kTopicNotFound);
  if (unusable_) return fail(*unusable_);
  return {};
}

void TopicLog::take(StagedBatchPtr batch) {
  if (batch->generation != generation_) {
    context_.release(batch);
    return context_.finished(*batch, fail(ErrorCode::kUnavailable, "a batch before this one has failed"));
  }
  delayed_.push_back(std::move(batch));
  pump();
}

bool TopicLog::must_roll() const {
  const storage::Segment& open = *segments_.back().stored;
  if (!open.status() || open.sealed()) return true;
  return open.bytes() >= context_.segment_bytes || open.end() - open.base() >= context_.segment_records;
}

void TopicLog::pump() {
  if (delayed_.empty() || awaiting_slot_ || roll_is_due()) return;
  if (const Status status = usable(); !status) return fail_delayed(status.error());
  if (must_roll()) return add_change({.flow = roll_full_segment(), .rolls = true});
  append_delayed();
}

void TopicLog::append_delayed() {
  Segment& last = last_segment();
  while (!delayed_.empty() && !must_roll()) {
    StagedBatch& staged = *delayed_.front();
    // The batch is already encoded if the WAL's queue was full at the last attempt.
    if (staged.finished.empty()) {
      WALRUS_ASSERT(staged.base == last.stored->end());
      staged.finished = staged.builder.finish_shared(staged.base);
    }
    // An appender that waits was guaranteed a sync, even if the policy has become weaker since.
    last.stored->set_sync(staged.awaited ? SyncPolicy() : sync_);
    const Status appended = last.stored->append(staged.finished);
    if (!appended && appended.error().code == ErrorCode::kOverloaded) {
      awaiting_slot_ = true;
      context_.store.when_writable([self = shared_from_this()] {
        self->awaiting_slot_ = false;
        self->pump();
      });
      return;
    }
    if (!appended) return fail_delayed(appended.error());
    staged.finished = {};
    last.newest_ms = context_.loop.wall_ms();
    last.newest_at = context_.loop.turn_time();
    StagedBatchPtr batch = std::move(delayed_.front());
    delayed_.pop_front();
    context_.release(batch);
    if (batch->awaited) {
      in_flight_.push_back({last.stored->end(), std::move(batch)});
    } else {
      context_.finished(*batch, {});
    }
  }
  if (retention_.time_ms > 0 && !clock_.armed()) watch_clock();
  if (!delayed_.empty()) return pump();
  run_when_appended();
}

void TopicLog::when_appended(io::Task task) {
  if (delayed_.empty() || all_readable()) return task();
  when_appended_.push_back(std::move(task));
}

void TopicLog::run_when_appended() {
  for (io::Task& task : std::exchange(when_appended_, {})) task();
}

void TopicLog::on_changed() {
  storage::Segment& open = *last_segment().stored;
  while (!in_flight_.empty() && in_flight_.front().end <= open.logged_end()) {
    const StagedBatchPtr batch = std::move(in_flight_.front().batch);
    in_flight_.pop_front();
    context_.finished(*batch, {});
  }
  if (const Status status = open.status(); !status) {
    open.watch({});  // the failure is handled once: later batches go to the next segment
    fail_all({ErrorCode::kIo, status.error().detail});
  }
  if (changing_.in_flight() && all_durable()) can_proceed_.send();
}

void TopicLog::fail_delayed(const Error& error) {
  ++generation_;
  const storage::Segment* open = last_segment().stored;
  const Offset end = open == nullptr ? last_segment().base : open->status() ? open->end() : safe_end();
  context_.staging.fail_topic(staging, next_after(end), end, error);
  for (StagedBatchPtr& batch : std::exchange(delayed_, {})) {
    context_.release(batch);
    context_.finished(*batch, fail(error));
  }
  run_when_appended();
}

/// The open segment has failed: it keeps its durable records and accepts no more.
void TopicLog::fail_all(const Error& error) {
  const Offset end = safe_end();
  if (in_flight_.empty() && delayed_.empty() && last_segment().stored->end() == end) return;
  ++generation_;
  context_.staging.fail_topic(staging, next_after(end), last_segment().stored->end(), error);
  for (InFlight& batch : std::exchange(in_flight_, {})) context_.finished(*batch.batch, fail(error));
  for (StagedBatchPtr& batch : std::exchange(delayed_, {})) {
    context_.release(batch);
    context_.finished(*batch, fail(error));
  }
  run_when_appended();
}

void TopicLog::read(Offset from, std::size_t max_bytes, storage::BatchesDone done) {
  if (removed_) return done(fail(ErrorCode::kTopicNotFound));
  const Offset end = visible_end();
  if (from < start_ || from > end) return done(out_of_range(from));
  if (from == end) return done(storage::Batches{});
  // Finds the last segment that begins at or before `from`.
  const auto next = std::ranges::upper_bound(segments_, from, {}, &Segment::base);
  const auto index = static_cast<std::size_t>(next - segments_.begin()) - 1;
  const Segment& segment = segments_[index];
  if (segment.stored == nullptr) return done(fail(ErrorCode::kCorrupt, segment.damage));
  if (from >= end_of(index)) return done(fail(ErrorCode::kCorrupt, missing_after(index)));
  // A trim or a removal may delete the file while the read is in flight.
  auto on_read = [self = shared_from_this(), from, done = std::move(done)](Result<storage::Batches> batches) mutable {
    if (!batches && self->removed_) return done(fail(ErrorCode::kTopicNotFound));
    if (!batches && from < self->start_) return done(self->out_of_range(from));
    done(std::move(batches));
  };
  segment.stored->read(from, end_of(index), max_bytes, std::move(on_read));
}

std::unexpected<Error> TopicLog::out_of_range(Offset from) const {
  return fail(ErrorCode::kOffsetOutOfRange,
              fmt::format("{}, the topic has {} to {}", from, start_, removed_ ? start_ : visible_end()));
}

Result<TopicNumbers> TopicLog::numbers() const {
  if (removed_) return fail(ErrorCode::kTopicNotFound);
  TopicNumbers numbers{.start = start_, .end = visible_end(), .bytes = 0, .segments = segments_.size()};
  for (const Segment& segment : segments_) {
    if (segment.stored != nullptr) numbers.bytes += segment.stored->bytes();
  }
  return numbers;
}

}  // namespace walrus::embedded
