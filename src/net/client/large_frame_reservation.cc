#include "net/client/large_frame_reservation.h"

#include <chrono>
#include <utility>

#include "base/limits.h"
#include "net/client/session_group.h"

namespace walrus::net {

bool LargeFrameReservation::reserve(std::size_t whole, bool awaits_replies) {
  if (waiting_) return false;
  release_if_done();
  if (whole <= bytes_) {
    // The next frame reuses the reservation, and must also arrive fast enough.
    if (std::exchange(taken_, false)) since_ = group_.sweep_number();
    return true;
  }
  // Two sessions that hold a reservation while they wait for a larger one could deadlock. The response to the previous
  // frame releases it, and the session tries again.
  if (bytes_ > 0) return false;
  // A frame this large is a write, which begins only after the reads before it. It would block the budget till then.
  if (awaits_replies) return false;
  if (group_.large_frames().try_reserve(whole)) {
    enter(whole);
    return true;
  }
  group_.large_frames().wait(whole, [weak = session_.weak_from_this(), this, whole] {
    const auto keep_alive = weak.lock();
    return keep_alive && on_granted(whole);
  });
  waiting_ = true;
  return false;
}

bool LargeFrameReservation::on_granted(std::size_t bytes) {
  waiting_ = false;
  if (session_.closed()) return false;
  enter(bytes);
  session_.schedule_turn();  // the turn resumes reading
  return true;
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
  if (bytes_ > 0) group_.large_frames().release(std::exchange(bytes_, 0));
}

bool LargeFrameReservation::overdue() const {
  if (bytes_ == 0 || taken_ || !group_.large_frames().has_waiters()) return false;
  const auto limit = group_.options().partial_frame_timeout +
                     std::chrono::milliseconds(1000 * session_.buffered_input().size() / limits::kSlowestLargeFrame);
  return group_.sweep_number() - since_ > group_.sweeps_in(limit);
}

}  // namespace walrus::net
