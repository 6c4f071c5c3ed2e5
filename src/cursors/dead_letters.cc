#include "cursors/dead_letters.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/log.h"
#include "base/problems.h"
#include "cursors/dead_letter_origin.h"
#include "cursors/group.h"
#include "metadata/state/cursors/dead_letter_rules.h"

namespace walrus::cursors {

namespace {
constexpr auto kRetryMoveDelay = std::chrono::seconds(1);
constexpr std::size_t kMaxMovedAtOnce = 16;  // each may be a record of the largest size
// A queue logs at most one line of each kind in these times.
constexpr auto kDropLineInterval = std::chrono::seconds(10);
constexpr auto kPostponedLineInterval = std::chrono::minutes(1);
constexpr std::size_t kMaxLoggedOffsets = 20;
}  // namespace

std::weak_ptr<DeadLetters> DeadLetters::weak() { return group_.weak_part(this); }

Status DeadLetters::check_allowed() const {
  return metadata::check_dead_letters(*group_.context().view(), group_.context().topic, queue_.settings());
}

void DeadLetters::move_all() {
  if (group_.frozen()) return;
  std::vector<Letter> dead = queue_.dead();
  if (dead.empty()) held_since_.reset();
  // Starts after the record that was started last, so that a record that cannot be moved does not block the others.
  std::ranges::rotate(dead, std::ranges::upper_bound(dead, last_started_, {}, &Letter::offset));
  if (const Status allowed = dead.empty() ? Status() : check_allowed(); !allowed) {
    postpone(allowed.error());
    dead.clear();
  }
  for (const Letter& letter : dead) {
    if (moving_.size() >= kMaxMovedAtOnce) break;
    if (!moving_.insert(letter.offset).second) continue;
    last_started_ = letter.offset;
    if (queue_.settings().dead_topic.empty()) {
      on_done(letter.offset, true);
    } else {
      read(letter);
    }
  }
  if (dropped_ == 0) return;
  const io::TimePoint now = group_.context().loop.now();
  if (now < next_drop_line_) return group_.context().call_at(next_drop_line_);
  next_drop_line_ = now + kDropLineInterval;
  log_dropped();
}

bool DeadLetters::is_held() const { return held_since_ && group_.context().loop.now() - *held_since_ >= kProblemAfter; }

void DeadLetters::read(const Letter& letter) {
  group_.context().records.read(letter.offset, [weak = weak(), letter, generation = group_.record().generation()](
                                                   const Result<storage::Batches>& batches) {
    const auto self = weak.lock();
    if (!self || self->group_.frozen()) return;
    if (!batches) return self->finish(letter.offset, generation, fail(batches.error()));
    // Under another leader the record may be on lease again, or done.
    self->group_.context().confirm([weak, letter, generation, batches = *batches](const Status& confirmed) {
      const auto still = weak.lock();
      if (!still || still->group_.frozen()) return;
      const bool current = confirmed && still->group_.record().generation() == generation;
      if (current) return still->append(letter, batches);
      still->retry_later(letter.offset);
    });
  });
}

void DeadLetters::append(const Letter& letter, const storage::Batches& batches) {
  const Offset record = letter.offset;
  io::Done appended = [weak = weak(), record, generation = group_.record().generation()](const Status& status) {
    if (const auto self = weak.lock()) self->finish(record, generation, status);
  };
  // The settings or the ACLs may have changed while the record was read.
  const std::string& topic = queue_.settings().dead_topic;
  if (topic.empty()) return on_done(record, true);
  if (const Status allowed = check_allowed(); !allowed) return appended(allowed);
  const GroupContext& context = group_.context();
  for (const SharedBytes& batch : batches) {
    storage::BatchReader reader(batch.view());
    auto view = reader.next();
    while (view && *view && (*view)->offset < record) view = reader.next();
    if (!view) return appended(fail(view.error()));
    if (*view && (*view)->offset == record) {
      const DeadLetterOrigin origin{context.topic, context.index, group_.name(), letter};
      return context.append(topic, dead_letter_batch(**view, origin, context.loop.wall_ms()), std::move(appended));
    }
    if (*view || reader.header().end_offset() > record) return appended({});  // compaction has removed it
  }
  appended(fail(ErrorCode::kCorrupt, "the segment has no such record"));
}

void DeadLetters::finish(Offset record, std::uint64_t generation, const Status& appended) {
  if (group_.frozen()) return;
  // A SEEK wants the record delivered again.
  if (group_.record().generation() != generation) return retry_later(record);
  if (appended) return on_done(record, false);
  moving_.erase(record);
  postpone(appended.error());
}

void DeadLetters::on_done(Offset record, bool dropped) {
  moving_.erase(record);
  held_since_.reset();
  if (queue_.ack(record)) {
    if (dropped && ++dropped_ <= kMaxLoggedOffsets) dropped_offsets_.push_back(record);
    group_.context().on_dead_letter(group_.name(), dropped);
    group_.on_moved();
  }
  group_.context().call_at(group_.context().loop.now());  // to move the next dead letters
  group_.wake();
}

void DeadLetters::retry_later(Offset record) {
  moving_.erase(record);
  group_.context().call_at(group_.context().loop.now() + kRetryMoveDelay);
}

void DeadLetters::postpone(const Error& cause) {
  const io::TimePoint now = group_.context().loop.now();
  group_.context().call_at(now + kRetryMoveDelay);
  held_since_ = held_since_.value_or(now);
  if (now < next_postponed_line_) return;
  next_postponed_line_ = now + kPostponedLineInterval;
  log::warn("{} keeps dead letters that it cannot move to {}, and tries again: {}", describe_queue(),
            queue_.settings().dead_topic, cause.message());
}

void DeadLetters::log_dropped() {
  if (dropped_ == 0) return;
  log::warn("{} has dropped {} failed record(s), at offset {}{}: it has no dead-letter topic. SEEK delivers them again",
            describe_queue(), dropped_, fmt::join(dropped_offsets_, ", "), dropped_ > kMaxLoggedOffsets ? ", ..." : "");
  dropped_ = 0;
  dropped_offsets_.clear();
}

std::string DeadLetters::describe_queue() const {
  const GroupContext& context = group_.context();
  return fmt::format("work queue {:?} of {}", group_.name(), metadata::partition_name(context.topic, context.index));
}

}  // namespace walrus::cursors
