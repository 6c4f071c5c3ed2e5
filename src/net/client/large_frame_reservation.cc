#include "net/client/large_frame_reservation.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/limits.h"
#include "net/client/session_group.h"

namespace walrus::net {
namespace {

/// What a session can save up while it is idle, to go before those that are not.
constexpr std::int64_t kSavedFrameBytes = 64 * limits::kKiB;
/// While others wait, a frame of which no byte arrives for this long loses its reservation, and its connection.
constexpr auto kSilentFrameTimeout = std::chrono::seconds(5);

}  // namespace

bool LargeFrameReservation::is_needed_for(std::size_t bytes) const {
  return bytes > (session_.memory().is_tight() ? limits::kTightClientBytes : limits::kMaxFrameBytes) || waiting_;
}

bool LargeFrameReservation::reserve(std::size_t whole, bool awaits_replies) {
  return !waiting_ && reserve_memory(whole, awaits_replies) && take_turn(whole);
}

bool LargeFrameReservation::reserve_memory(std::size_t whole, bool awaits_replies) {
  release_if_done();
  const bool is_delayed = session_.memory().is_delayed();
  if (whole <= bytes_ && (!taken_ || !(is_delayed || budget_->has_waiters()))) {
    // The next frame reuses the reservation, and must also arrive fast enough.
    if (std::exchange(taken_, false)) since_ = group_.sweep_number();
    return true;
  }
  // Two sessions that hold a reservation while they wait for a larger one could deadlock. The response to the previous
  // frame releases it, and the session tries again.
  if (bytes_ > 0) return false;
  // A frame this large is a write, which begins only after the reads before it. It would block the budget till then.
  if (awaits_replies) return false;
  budget_ = is_delayed ? &group_.delayed_frames() : &group_.large_frames();
  ends_at_admission_ = group_.options().admission != nullptr && !is_delayed;
  if (budget_->try_reserve(whole)) {
    enter(whole);
    return true;
  }
  wait_for(*budget_, whole, whole, [this, whole] { enter(whole); });
  return false;
}

bool LargeFrameReservation::take_turn(std::size_t whole) {
  FrameTurns& turns = group_.frame_turns();
  if (has_turn_ && turns.is_exceeded()) give_turn_back();
  has_turn_ = has_turn_ || turns.try_take();
  if (!has_turn_) wait_for(turns, 1, whole, [this] { has_turn_ = true; });
  return has_turn_;
}

void LargeFrameReservation::finish_turn() {
  has_turn_ = false;
  group_.frame_turns().finish();
}

void LargeFrameReservation::give_turn_back() {
  has_turn_ = false;
  group_.frame_turns().release(1);
}

bool LargeFrameReservation::is_arriving() const { return has_turn_ && !session_.is_blocked(); }

void LargeFrameReservation::wait_for(ByteBudget& budget, std::size_t units, std::size_t whole,
                                     std::function<void()> granted) {
  const std::int64_t start = std::max(rank_, group_.frame_rank() - kSavedFrameBytes);
  rank_ = start + static_cast<std::int64_t>(whole);
  const bool moves_rank = &budget != &group_.delayed_frames();
  auto on_granted = [weak = session_.weak_from_this(), this, start, moves_rank, granted = std::move(granted)] {
    const auto keep_alive = weak.lock();
    if (!keep_alive) return false;
    waiting_ = false;
    if (session_.closed()) return false;
    if (moves_rank) group_.frame_rank() = std::max(group_.frame_rank(), start);
    granted();
    session_.schedule_turn();  // the turn resumes reading
    return true;
  };
  budget.wait(units, std::move(on_granted), start + std::min(static_cast<std::int64_t>(whole), kSavedFrameBytes));
  waiting_ = true;
}

void LargeFrameReservation::enter(std::size_t bytes) {
  bytes_ = bytes;
  since_ = group_.sweep_number();
  taken_ = false;
  session_.reserve_input(bytes);
}

void LargeFrameReservation::restart_clock() { since_ = group_.sweep_number(); }

void LargeFrameReservation::release_if_done() {
  if (bytes_ == 0) return;
  // Regardless of other pending responses: other sessions may be waiting for the budget.
  const bool done = taken_ ? !slot_ : session_.responses().empty() && session_.buffered_input().empty();
  if (done) release();
}

void LargeFrameReservation::release() {
  if (has_turn_) give_turn_back();
  if (bytes_ > 0) budget_->release(std::exchange(bytes_, 0));
}

bool LargeFrameReservation::overdue(std::uint64_t last_read) const {
  if (bytes_ == 0 || taken_ || waiting_ || !budget_->has_waiters()) return false;
  if (group_.sweep_number() - last_read > group_.sweeps_in(kSilentFrameTimeout)) return true;
  const auto limit = group_.options().partial_frame_timeout +
                     std::chrono::milliseconds(1000 * session_.buffered_input().size() / limits::kSlowestLargeFrame);
  return group_.sweep_number() - since_ > group_.sweeps_in(limit);
}

}  // namespace walrus::net
