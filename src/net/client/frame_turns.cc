#include "net/client/frame_turns.h"

#include <algorithm>
#include <utility>

namespace walrus::net {

FrameTurns::FrameTurns(Parts parts) : ByteBudget(SIZE_MAX), parts_(std::move(parts)) {}

bool FrameTurns::try_take() {
  if (!try_reserve(1)) return false;
  if (reserved_ > kMany && !timer_.armed() && parts_.loop != nullptr && parts_.peers_lose_packets) check_later();
  return true;
}

void FrameTurns::check_later() {
  timer_ = parts_.loop->after(kCheckInterval, [this] {
    check();
    if (reserved_ > kMany || allowed_ != SIZE_MAX) check_later();
  });
}

void FrameTurns::check() {
  const io::TimePoint now = parts_.loop->now();
  const bool loses_packets = parts_.peers_lose_packets();
  if (loses_packets && allowed_ > kMany && reserved_ > kMany && parts_.arriving_frames() > kMany) {
    allowed_ = kFew;
    changed_at_ = now;
  }
  if (allowed_ == SIZE_MAX) return;
  // More frames would only wait in the node's memory, or for the link.
  if (loses_packets || parts_.writers_wait()) full_at_ = now;
  const bool has_room = now - std::max(full_at_, changed_at_) >= kDoublesAfter;
  const bool is_stuck = now - std::max(finished_at_, changed_at_) >= kStuckAfter;
  const bool is_needed = has_waiters() || is_exceeded();
  if (!has_room && !is_stuck) return;
  allowed_ = is_needed ? 2 * allowed_ : SIZE_MAX;
  changed_at_ = now;
  grant();
}

void FrameTurns::finish() {
  if (allowed_ != SIZE_MAX) finished_at_ = parts_.loop->turn_time();
  release(1);
}

}  // namespace walrus::net
