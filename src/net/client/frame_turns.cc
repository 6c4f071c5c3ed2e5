#include "net/client/frame_turns.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace walrus::net {

FrameTurns::FrameTurns(Parts parts) : ByteBudget(SIZE_MAX), parts_(std::move(parts)) {}

bool FrameTurns::try_take() {
  if (!try_reserve(1)) return false;
  if (reserved_ > kMany) watch();
  return true;
}

void FrameTurns::finish(std::size_t frame_bytes) {
  if (is_limited()) {
    finished_at_ = parts_.loop->turn_time();
    finished_bytes_ += frame_bytes;
  }
  release(1);
}

void FrameTurns::watch() {
  if (!timer_.armed() && parts_.loop != nullptr && parts_.peers_are_congested) check_later();
}

void FrameTurns::check_later() {
  timer_ = parts_.loop->after(kCheckInterval, [this] {
    if (allowed_ > kMany && parts_.clients_lose_packets() && parts_.peers_are_congested()) on_flood();
    if (is_limited()) adjust_limit();
    if (reserved_ > kMany || is_limited() || parts_.writers_wait()) check_later();
  });
}

void FrameTurns::on_flood() {
  if (!is_limited()) log::info("clients flood this node's link, so a shard reads few of their requests at a time");
  allowed_ = kFew;
  resumed_per_check_ = kFew;
  changed_at_ = parts_.loop->now();
  parts_.on_limit_change();
}

void FrameTurns::adjust_limit() {
  parts_.end_silent_turns();
  if (has_waiters() || resumptions_.has_waiters()) parts_.on_waiters();
  resumptions_.allow(resumed_per_check_ + finished_bytes_ / kBytesPerResumption);
  finished_bytes_ %= kBytesPerResumption;
  const io::TimePoint now = parts_.loop->now();
  // More frames would only wait in the node's memory, or for the link.
  if (parts_.writers_wait() || parts_.peers_are_congested()) full_at_ = now;
  if (full_at_ == now) resumed_per_check_ = kFew;
  const bool has_room = now - std::max(full_at_, changed_at_) >= kDoublesAfter;
  const bool is_stuck = has_waiters() && now - std::max(finished_at_, changed_at_) >= kStuckAfter;
  if (!is_stuck && !has_room) return;
  changed_at_ = now;
  if (!has_waiters() && resumptions_.has_waiters()) {
    resumed_per_check_ *= 2;  // clients that time out may connect faster than they are resumed
    return;
  }
  allowed_ = has_waiters() ? 2 * allowed_ : SIZE_MAX;
  if (!is_limited()) parts_.on_limit_change();
  grant();
}

}  // namespace walrus::net
