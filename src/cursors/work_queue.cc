#include "cursors/work_queue.h"

#include <algorithm>
#include <iterator>
#include <limits>

namespace walrus::cursors {
namespace {
/// From this attempt on a record is delivered alone even if it has more attempts left, so that it cannot hold others
/// back forever.
constexpr std::uint32_t kAloneFromAttempt = 8;
}  // namespace

WorkQueue::WorkQueue(const metadata::QueueInfo& stored, Offset offset)
    : settings_(stored.settings), offset_(offset), next_(offset) {
  for (const metadata::OffsetRange& range : stored.done) done_[range.begin] = range.end;
  for (const metadata::QueueFailure& failure : stored.failures) failures_[failure.offset] = failure;
  for (const metadata::QueueLease& lease : stored.leases) {
    for (Offset record = lease.first; record < lease.first + lease.count; record += 1) {
      if (done(record)) continue;
      failures_.erase(record);
      leases_[record] = {.until_ms = stored.handed_over_ms + lease.left_ms,
                         .attempts = lease.attempts,
                         .holder = lease.holder,
                         .before_last = lease.before_last};
    }
  }
}

std::vector<metadata::QueueLease> WorkQueue::leases(std::int64_t now_ms) const {
  std::vector<metadata::QueueLease> runs;
  for (const auto& [offset, lease] : leases_) {
    const auto left_ms = static_cast<std::uint32_t>(std::max<std::int64_t>(lease.until_ms - now_ms, 0));
    const metadata::QueueLease* const last = runs.empty() ? nullptr : &runs.back();
    const bool continues = last != nullptr && last->first + last->count == offset && last->attempts == lease.attempts &&
                           last->left_ms == left_ms && last->holder == lease.holder &&
                           last->before_last == lease.before_last;
    if (!continues) {
      runs.push_back({.first = offset,
                      .attempts = lease.attempts,
                      .left_ms = left_ms,
                      .holder = lease.holder,
                      .before_last = lease.before_last});
    }
    ++runs.back().count;
  }
  return runs;
}

metadata::QueueInfo WorkQueue::state() const {
  metadata::QueueInfo state{.settings = settings_};
  for (const auto& [begin, end] : done_) state.done.push_back({.begin = begin, .end = end});
  // A record that failed before and is on lease now keeps its attempts.
  auto failures = failures_;
  for (const auto& [offset, lease] : leases_) {
    if (lease.attempts > 1) failures[offset] = {.offset = offset, .attempts = lease.attempts - 1, .before_last = true};
  }
  for (const auto& [offset, failure] : failures) state.failures.push_back(failure);
  return state;
}

bool WorkQueue::done(Offset offset) const {
  if (offset < offset_) return true;
  const auto after = done_.upper_bound(offset);
  return after != done_.begin() && std::prev(after)->second > offset;
}

/// Returns `offset` + 1, or the end of the done range if `offset` lies in one.
Offset WorkQueue::next_after(Offset offset) const {
  const auto after = done_.upper_bound(offset);
  const bool inside = after != done_.begin() && std::prev(after)->second > offset;
  return inside ? std::prev(after)->second : offset + 1;
}

bool WorkQueue::may_give(Offset offset, std::int64_t now_ms) const {
  const bool past_all_leases = leases_.empty() || offset > leases_.rbegin()->first;
  if (done(offset) || (!past_all_leases && leases_.contains(offset))) return false;
  const auto failure = failures_.find(offset);
  return failure == failures_.end() || (failure->second.due_ms <= now_ms && !dead(failure->second));
}

/// The first failure that may be delivered now.
std::optional<Offset> WorkQueue::first_due(std::int64_t now_ms, Offset end) {
  if (now_ms < none_due_before_) return std::nullopt;
  std::int64_t next = std::numeric_limits<std::int64_t>::max();
  for (const auto& [offset, failure] : failures_) {
    if (dead(failure)) continue;
    if (failure.due_ms <= now_ms && offset < end && may_give(offset, now_ms)) return offset;
    next = std::min(next, failure.due_ms);
  }
  none_due_before_ = next;
  return std::nullopt;
}

std::uint32_t WorkQueue::next_attempt(Offset offset) const {
  const auto failure = failures_.find(offset);
  return failure == failures_.end() ? 1 : failure->second.attempts + 1;
}

/// Max records of a delivery that includes a record at this attempt: no bound at the first attempt, and 1 from the last
/// attempt or kAloneFromAttempt on. Each attempt between them allows four times as many as the next.
std::uint32_t WorkQueue::max_delivery(std::uint32_t attempt) const {
  const std::uint32_t limit = settings_.max_attempts;
  const std::uint32_t alone_from = limit == 0 ? kAloneFromAttempt : std::min(limit, kAloneFromAttempt);
  if (attempt <= 1) return limits::kMaxLeases;
  return attempt >= alone_from ? 1 : 1U << 2 * (alone_from - attempt);
}

std::optional<WorkQueue::Run> WorkQueue::next_run(std::int64_t now_ms, std::uint32_t max, Offset end,
                                                  std::uint32_t joined) {
  if (leases_.size() >= settings_.in_flight) return std::nullopt;
  if (settings_.in_flight == 1) {  // strictly in order, even if other records are due
    if (offset_ >= end || !may_give(offset_, now_ms)) return std::nullopt;
    return Run{.first = offset_, .count = 1};
  }
  const std::size_t exceptions = leases_.size() + failures_.size() + done_.size();
  const std::uint64_t max_count = std::min<std::uint64_t>(max, settings_.in_flight - leases_.size());
  // The number of records that may be delivered for the first time.
  std::uint64_t max_fresh = limits::kMaxQueueExceptions - std::min(exceptions, limits::kMaxQueueExceptions);
  std::optional<Offset> first = first_due(now_ms, end);
  if (!first) {
    // New records. If too many exceptions follow the offset, only a record that lets the offset move on is delivered.
    if (max_fresh == 0 && next_ != offset_) return std::nullopt;
    max_fresh = std::max<std::uint64_t>(max_fresh, 1);
    Offset fresh = next_;
    while (fresh < end && !may_give(fresh, now_ms)) fresh = next_after(fresh);
    if (fresh >= end) return std::nullopt;
    first = fresh;
  }
  Run run{.first = *first, .count = 0};
  for (Offset next = run.first; run.count < max_count && next < end && may_give(next, now_ms); next += 1, ++run.count) {
    const std::uint32_t attempt = next_attempt(next);
    const std::uint32_t most = std::min(run.max_delivery, max_delivery(attempt));
    if (joined + run.count >= most || (next >= next_ && attempt == 1 && max_fresh-- == 0)) break;
    run.max_delivery = most;
  }
  return run.count > 0 ? std::optional(run) : std::nullopt;
}

std::vector<std::uint32_t> WorkQueue::grant(Run run, std::int64_t until_ms, metadata::LeaseHolder holder, bool busy) {
  const bool alone = run.count == 1 && !busy;  // if so, a lowered max_attempts may make this attempt the last
  none_expires_before_ = std::min(none_expires_before_, until_ms);
  std::vector<std::uint32_t> attempts;
  attempts.reserve(run.count);
  for (std::uint32_t i = 0; i < run.count; ++i) {
    const Offset offset = run.first + i;
    attempts.push_back(next_attempt(offset));
    failures_.erase(offset);
    leases_.emplace_hint(leases_.end(), offset,
                         Lease{until_ms, attempts.back(), holder, !alone && !settings_.is_last(attempts.back())});
  }
  if (next_ == run.first) next_ += run.count;
  while (leases_.contains(next_) || failures_.contains(next_) || done(next_)) next_ = next_after(next_);
  return attempts;
}

bool WorkQueue::can_ack(Offset offset) const {
  return done_.size() < limits::kMaxQueueExceptions || offset == offset_ || done(offset) || leases_.contains(offset) ||
         failures_.contains(offset);
}

bool WorkQueue::ack(Offset offset) {
  if (done(offset)) return false;
  leases_.erase(offset);
  failures_.erase(offset);
  mark_done(offset, offset + 1);
  return true;
}

void WorkQueue::pass_over(Offset begin, Offset end) {
  begin = std::max(begin, offset_);
  if (begin >= end) return;
  leases_.erase(leases_.lower_bound(begin), leases_.lower_bound(end));
  failures_.erase(failures_.lower_bound(begin), failures_.lower_bound(end));
  mark_done(begin, end);
}

/// Joins the offsets with the ranges that they touch.
void WorkQueue::mark_done(Offset begin, Offset end) {
  auto range = done_.upper_bound(begin);
  if (range != done_.begin() && std::prev(range)->second >= begin) --range;
  while (range != done_.end() && range->first <= end) {
    begin = std::min(begin, range->first);
    end = std::max(end, range->second);
    range = done_.erase(range);
  }
  if (begin == offset_) {
    offset_ = end;
    next_ = std::max(next_, offset_);
  } else {
    done_[begin] = end;
  }
}

bool WorkQueue::nack(Offset offset, std::uint32_t attempts, std::int64_t due_ms) {
  const auto lease = leases_.find(offset);
  if (lease == leases_.end() || (attempts != 0 && lease->second.attempts != attempts)) return false;
  fail(offset, due_ms);
  return true;
}

void WorkQueue::fail(Offset offset, std::int64_t due_ms) {
  const Lease lease = leases_.extract(offset).mapped();
  failures_[offset] = {
      .offset = offset, .attempts = lease.attempts, .due_ms = due_ms, .before_last = lease.before_last};
  none_due_before_ = std::min(none_due_before_, due_ms);
}

bool WorkQueue::extend(Offset offset, std::uint32_t attempts, std::int64_t until_ms) {
  const auto lease = leases_.find(offset);
  if (lease == leases_.end() || (attempts != 0 && lease->second.attempts != attempts)) return false;
  lease->second.until_ms = until_ms;
  none_expires_before_ = std::min(none_expires_before_, until_ms);
  return true;
}

void WorkQueue::reject(Offset offset) {
  if (nack(offset, 0, 0)) {
    failures_[offset] = {.offset = offset, .attempts = failures_[offset].attempts, .rejected = true};
  }
}

bool WorkQueue::is_leased_to(std::uint64_t member, Offset begin, Offset end) const {
  for (auto lease = leases_.find(begin); begin < end; begin += 1, ++lease) {
    if (lease == leases_.end() || lease->first != begin || lease->second.holder.member != member) return false;
  }
  return true;
}

bool WorkQueue::release(metadata::LeaseHolder holder, std::int64_t due_ms) {
  std::vector<Offset> leased;
  for (const auto& [offset, lease] : leases_) {
    if (holder.session == 0 ? lease.holder.member == holder.member : lease.holder == holder) leased.push_back(offset);
  }
  for (const Offset offset : leased) nack(offset, 0, due_ms);
  return !leased.empty();
}

bool WorkQueue::expire(std::int64_t now_ms) {
  if (now_ms < none_expires_before_) return false;
  none_expires_before_ = std::numeric_limits<std::int64_t>::max();
  std::vector<Offset> late;
  for (const auto& [offset, lease] : leases_) {
    if (lease.until_ms <= now_ms) {
      late.push_back(offset);
    } else {
      none_expires_before_ = std::min(none_expires_before_, lease.until_ms);
    }
  }
  for (const Offset offset : late) fail(offset, now_ms + settings_.retry_delay_ms);
  return !late.empty();
}

void WorkQueue::reset(Offset offset) {
  offset_ = next_ = offset;
  done_.clear();
  leases_.clear();
  failures_.clear();
}

void WorkQueue::trim(Offset start) {
  if (start <= offset_) return;
  offset_ = start;
  next_ = std::max(next_, start);
  std::erase_if(leases_, [start](const auto& entry) { return entry.first < start; });
  std::erase_if(failures_, [start](const auto& entry) { return entry.first < start; });
  std::erase_if(done_, [start](const auto& entry) { return entry.second <= start; });
  if (done_.empty() || done_.begin()->first > start) return;
  offset_ = done_.begin()->second;
  next_ = std::max(next_, offset_);
  done_.erase(done_.begin());
}

std::vector<metadata::QueueFailure> WorkQueue::dead() const {
  std::vector<metadata::QueueFailure> list;
  for (const auto& [offset, failure] : failures_) {
    if (dead(failure)) list.push_back(failure);
  }
  return list;
}

std::optional<std::int64_t> WorkQueue::next_event_ms(std::int64_t now_ms) const {
  std::optional<std::int64_t> next;
  const auto consider = [&next, now_ms](std::int64_t at) {
    if (at > now_ms) next = next ? std::min(*next, at) : at;
  };
  for (const auto& [offset, lease] : leases_) consider(lease.until_ms);
  for (const auto& [offset, failure] : failures_) {
    if (!dead(failure)) consider(failure.due_ms);
  }
  return next;
}

}  // namespace walrus::cursors
