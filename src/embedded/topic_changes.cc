// The changes of a topic's segments: roll, seal, trim, retention and removal. Each is a flow, and one runs at a time.
// A change writes to the catalog first and deletes files afterwards.
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "base/log.h"
#include "embedded/topic_log.h"
#include "storage/clamp_timestamps.h"

namespace walrus::embedded {
namespace {
constexpr std::uint64_t kLongestWatchMs = 24ull * 60 * 60 * 1000;
}

void remove_directory(storage::ShardStore& store, PartitionId topic) {
  const auto left = store.list(topic);
  if (left && !left->empty()) return;
  const Status removed = left ? store.remove_topic(topic) : fail(left.error());
  if (!removed) log::warn("directory of topic {}: {}; the next start tries again", topic, removed.error().message());
}

// One change after the other

void TopicLog::add_change(Change change) {
  changes_.push_back(std::move(change));
  if (changing_.in_flight()) return can_proceed_.send();
  changing_.start(execute_changes());
}

io::Flow<> TopicLog::execute_changes() {
  while (!changes_.empty()) {
    const bool durable = all_durable();
    const auto next = std::ranges::find_if(changes_, [&](const Change& change) { return durable || !change.rolls; });
    if (next == changes_.end()) {
      co_await can_proceed_.next();
      continue;
    }
    io::Flow<> change = std::move(next->flow);
    changes_.erase(next);
    co_await std::move(change);
    pump();
  }
}

/// Appends wait while a roll is queued or running.
bool TopicLog::roll_is_due() const { return rolling_ || std::ranges::any_of(changes_, &Change::rolls); }

/// No write of the open segment is in flight: all its records are durable, or it has failed.
bool TopicLog::all_durable() const {
  const storage::Segment* open = segments_.back().stored;
  if (open == nullptr) return true;
  return in_flight_.empty() && (!open->status() || open->durable_end() == open->end());
}

io::Flow<Status> TopicLog::record(catalog::Record change) {
  co_return co_await io::completion<Status>([&](io::Done done) { context_.record({change}, std::move(done)); });
}

io::Flow<Status> TopicLog::sync_wal() {
  co_return co_await io::completion<Status>([&](io::Done done) { context_.sync_wal(std::move(done)); });
}

// Rolls

io::Flow<> TopicLog::roll_full_segment() {
  if (!usable() || !must_roll()) co_return;  // another change was faster
  if (const Status rolled = co_await roll(); !rolled) {
    fail_delayed(rolled.error());
  } else {
    start_retention([](const Status&) {});
  }
}

void TopicLog::seal(io::Done done) { add_change({.flow = seal_open_segment(std::move(done)), .rolls = true}); }

io::Flow<> TopicLog::seal_open_segment(io::Done done) {
  Status sealed = usable();
  const bool empty = sealed && last_segment().stored->end() == last_segment().base;
  if (sealed && !empty) sealed = co_await roll();
  done(std::move(sealed));
  start_retention([](const Status&) {});
}

/// Seals the open segment once all of it is durable, and opens the next one. Appends wait meanwhile.
io::Flow<Status> TopicLog::roll() {
  rolling_ = true;
  while (!all_durable()) co_await can_proceed_.next();
  storage::Segment& old = *last_segment().stored;
  // The catalog never names a segment whose predecessor may still lose its end, whatever the fsync policy.
  const bool logged = context_.sync.always() && (!old.status() || old.logged_end() == old.end());
  Status rolled;
  if (!waits() || !logged) rolled = co_await sync_wal();
  if (rolled) {
    if (old.status()) old.seal();
    rolled = co_await open_next_segment();
  }
  rolling_ = false;
  co_return rolled;
}

io::Flow<Status> TopicLog::open_next_segment() {
  Segment next{.id = SegmentId(last_segment().id.value() + 1), .base = next_after(safe_end())};
  // The segment is opened before the catalog has it: opening can fail (no descriptor is left, say), and the catalog
  // accepts each id only once. No file is created yet.
  const auto opened = context_.store.open_segment({id_, next.id}, next.base);
  if (!opened) co_return fail(opened.error());
  next.stored = *opened;
  const Status recorded = co_await record(catalog::SegmentOpened{id_, next.id, next.base, last_segment().newest_ms});
  if (!recorded) {
    delete_files(next);
    co_return recorded;
  }
  last_segment().stored->watch({});
  segments_.push_back(std::move(next));
  watch_last_segment();
  co_return Status();
}

// Trims

/// How many segments at the front have no record at or after `offset`. The open segment never counts.
std::size_t TopicLog::segments_before(Offset offset) const {
  std::size_t count = 0;
  while (count + 1 < segments_.size() && segments_[count + 1].base <= offset) ++count;
  return count;
}

void TopicLog::trim(Offset before, io::Done done) { add_change({.flow = trim_before(before, std::move(done))}); }

io::Flow<> TopicLog::trim_before(Offset before, io::Done done) {
  if (const Status status = usable(); !status) co_return done(status);
  const storage::Segment& open = *last_segment().stored;
  const TrimPlan plan = plan_trim({.start = start_,
                                   .visible_end = visible_end(),
                                   .open_base = last_segment().base,
                                   .open_end = open.end(),
                                   .logged_end = open.logged_end(),
                                   .appending = !delayed_.empty()},
                                  before);
  if (!can_move_start(plan.last)) co_return done({});
  done(co_await execute(plan));
}

io::Flow<Status> TopicLog::execute(TrimPlan plan) {
  // The safe part goes first: it may free the space that the WAL waits for.
  if (can_move_start(plan.first)) {
    if (const Status moved = co_await move_start(plan.first); !moved) co_return moved;
  }
  if (plan.between == TrimPlan::Between::kNothing) co_return Status();
  io::Flow<Status> between = plan.between == TrimPlan::Between::kRoll ? roll() : sync_wal();
  if (const Status safe = co_await std::move(between); !safe) co_return safe;
  // Records may have been lost meanwhile.
  const Segment& open = last_segment();
  const Offset end = plan.between == TrimPlan::Between::kRoll ? open.base : open.stored->logged_end();
  co_return co_await move_start(std::max(start_, std::min(plan.last, end)));
}

io::Flow<Status> TopicLog::move_start(Offset start) {
  const std::size_t unused = segments_before(start);
  const Status recorded = co_await record(catalog::StartMoved{id_, start, segments_[unused].id});
  if (!recorded) co_return recorded;
  start_ = start;
  const auto first = segments_.begin() + static_cast<std::ptrdiff_t>(unused);
  std::for_each(segments_.begin(), first, [this](const Segment& segment) { delete_files(segment); });
  segments_.erase(segments_.begin(), first);
  co_return Status();
}

/// REQUIRES: the catalog does not name the segment.
void TopicLog::delete_files(const Segment& segment) {
  if (const Status removed = context_.store.remove({id_, segment.id}); !removed) {
    log::warn("topic {} segment {}: {}; the next start tries again", id_, segment.id, removed.error().message());
  }
}

// Retention

void TopicLog::set_retention(const catalog::Retention& retention, io::Done done) {
  add_change({.flow = change_retention(retention, std::move(done))});
}

io::Flow<> TopicLog::change_retention(catalog::Retention retention, io::Done done) {
  if (removed_) co_return done(fail(ErrorCode::kTopicNotFound));
  if (const Status recorded = co_await record(catalog::RetentionSet{id_, retention}); !recorded) {
    co_return done(recorded);
  }
  retention_ = retention;
  watch_clock();
  start_retention(std::move(done));
}

void TopicLog::start_retention(io::Done done) {
  if (retention_ == catalog::Retention{} || !usable()) return done({});
  add_change({.flow = apply_retention(std::move(done)), .rolls = open_segment_expired()});
}

io::Flow<> TopicLog::apply_retention(io::Done done) {
  if (!usable()) co_return done({});
  Status applied;
  if (open_segment_expired()) applied = co_await roll();
  const Offset start = std::max(retained_from(), start_);
  if (applied && can_move_start(start)) applied = co_await move_start(start);
  if (applied) {
    watch_clock();
  } else {
    log::warn("retention of topic {}: {}", id_, applied.error().message());
    clock_ = context_.loop.after(limits::kStorageRetryInterval, [this] { start_retention([](const Status&) {}); });
  }
  done(std::move(applied));
}

/// Only retention by time ends the open segment: a limit by bytes or records may need all that the segment has.
bool TopicLog::open_segment_expired() const {
  const Segment& open = segments_.back();
  return open.stored->end() != open.base && is_expired(age_ms(open), retention_) && delayed_.empty();
}

Offset TopicLog::retained_from() const {
  std::vector<SegmentUsage> usage;
  usage.reserve(segments_.size());
  for (const Segment& segment : segments_) {
    // Bytes in flight may be lost. Older segments must not be removed for their sake.
    const bool durable = segment.stored != nullptr && segment.stored->durable_end() == segment.stored->end();
    usage.push_back({segment.base, durable ? segment.stored->bytes() : 0, age_ms(segment)});
  }
  return start_after_retention(usage, visible_end(), retention_);
}

std::uint64_t TopicLog::age_ms(const Segment& segment) const {
  const auto age = std::chrono::floor<std::chrono::milliseconds>(context_.loop.now() - segment.newest_at);
  return static_cast<std::uint64_t>(std::max<std::int64_t>(age.count(), 0));
}

/// Estimates the ages of the segments from earlier runs. Only the wall clock can tell how long the store was closed,
/// and a wrong clock must not delete anything. So that time counts only from the next opening on, when the catalog has
/// confirmed it.
void TopicLog::estimate_ages(const Catalog::Topic& known) {
  std::vector<std::int64_t> times_ms;
  times_ms.reserve(known.segments.size());
  for (const Catalog::Segment& segment : known.segments) times_ms.push_back(segment.newest_ms);
  times_ms = storage::clamp_timestamps(std::move(times_ms), context_.known_ms);
  for (std::size_t i = 0; i < segments_.size(); ++i) {
    segments_[i].newest_at = context_.loop.now() - std::chrono::milliseconds(context_.known_ms - times_ms[i]);
  }
}

/// Arms the retention timer, only while a segment can expire. The first append to an empty topic calls this again.
void TopicLog::watch_clock() {
  clock_.cancel();
  if (retention_.time_ms == 0 || !usable()) return;
  const Segment& oldest = segments_.front();
  const bool empty = segments_.size() == 1 && oldest.stored->end() == oldest.base;
  if (empty) return;
  // The retention time may be too long for a timer.
  const std::uint64_t bound = std::min<std::uint64_t>(retention_.time_ms, kLongestWatchMs);
  const std::uint64_t wait = bound - std::min(age_ms(oldest), bound);
  clock_ = context_.loop.after(std::chrono::milliseconds(wait + 1), [this] { start_retention([](const Status&) {}); });
}

// Removal

void TopicLog::remove(io::Done done) { add_change({.flow = remove_topic(std::move(done))}); }

io::Flow<> TopicLog::remove_topic(io::Done done) {
  if (removed_) co_return done(fail(ErrorCode::kTopicNotFound));
  if (const Status recorded = co_await record(catalog::TopicRemoved{id_}); !recorded) co_return done(recorded);
  removed_ = true;
  clock_.cancel();
  const Error gone{ErrorCode::kTopicNotFound, {}};
  for (InFlight& batch : std::exchange(in_flight_, {})) context_.finished(*batch.batch, fail(gone));
  fail_delayed(gone);
  if (last_segment().stored != nullptr) last_segment().stored->watch({});
  for (Segment& segment : segments_) {
    delete_files(segment);
    segment.stored = nullptr;
  }
  remove_directory(context_.store, id_);
  // Once `done` has run the last user may drop the topic, while this turn of the loop still completes later changes.
  context_.loop.post([self = shared_from_this()] {});
  done({});
}

}  // namespace walrus::embedded
