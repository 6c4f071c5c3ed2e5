#include "net/client/large_frame_reservation.h"

#include <chrono>
#include <utility>

#include "base/limits.h"
#include "net/client/session_group.h"

namespace walrus::net {
namespace {

/// While others wait, a frame of which no byte arrives for this long loses its reservation, and its connection.
constexpr auto kSilentFrameTimeout = std::chrono::seconds(5);

}  // namespace

bool LargeFrameReservation::is_needed_for(std::size_t bytes) const {
  return bytes > (session_.memory().is_tight() ? limits::kTightClientBytes : limits::kMaxFrameBytes) || waiting_;
}

bool LargeFrameReservation::reserve(std::size_t whole, bool awaits_replies) {
  if (waiting_) return false;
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
  place_ = group_.large_frame_order().after(place_, whole);
  auto granted = [weak = session_.weak_from_this(), this, whole] {
    const auto keep_alive = weak.lock();
    return keep_alive && on_granted(whole);
  };
  budget_->wait(whole, std::move(granted), place_.rank());
  waiting_ = true;
  return false;
}

bool LargeFrameReservation::on_granted(std::size_t bytes) {
  waiting_ = false;
  if (session_.closed()) return false;
  if (budget_ == &group_.large_frames()) group_.large_frame_order().on_granted(place_, budget_->waiters());
  enter(bytes);
  session_.schedule_turn();  // the turn resumes reading
  return true;
}

void LargeFrameReservation::enter(std::size_t bytes) {
  bytes_ = bytes;
  since_ = group_.sweep_number();
  taken_ = false;
  // The read that completes a frame may bring the start of the next, for which the buffer would be copied.
  session_.reserve_input(bytes + (bytes > limits::kMaxBatchBytes ? limits::kClientReadBytes : 0));
}

void LargeFrameReservation::restart_clock() { since_ = group_.sweep_number(); }

void LargeFrameReservation::release_if_done() {
  if (bytes_ == 0) return;
  // Regardless of other pending responses: other sessions may be waiting for the budget.
  const bool done = taken_ ? !slot_ : session_.responses().empty() && session_.buffered_input().empty();
  if (done) release();
}

void LargeFrameReservation::release() {
  if (bytes_ > 0) budget_->release(std::exchange(bytes_, 0));
}

bool LargeFrameReservation::overdue(std::uint64_t last_read) const {
  if (bytes_ == 0 || taken_ || !budget_->has_waiters()) return false;
  if (group_.sweep_number() - last_read > group_.sweeps_in(kSilentFrameTimeout)) return true;
  const auto limit = group_.options().partial_frame_timeout +
                     std::chrono::milliseconds(1000 * session_.buffered_input().size() / limits::kSlowestLargeFrame);
  return group_.sweep_number() - since_ > group_.sweeps_in(limit);
}

}  // namespace walrus::net
