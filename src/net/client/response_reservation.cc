#include "net/client/response_reservation.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "net/client/session_group.h"

namespace walrus::net {

std::uint32_t ResponseReservation::allowed_bytes() const {
  const ResponseBudget& budget = group_.response_budget();
  const std::size_t grown = std::min(2 * last_reply_bytes_.value_or(0), budget.reader_reserve());
  const bool grows = grown > limits::kMaxReadBytes && bytes_ == 0 && budget.idle() &&
                     budget.conflicts() == conflicts_ && !session_.has_unread_responses();
  const std::size_t usual = std::clamp<std::size_t>(budget.reader_reserve(), limits::kReadBytes, limits::kMaxReadBytes);
  return static_cast<std::uint32_t>(grows ? grown : usual);
}

bool ResponseReservation::reserve(std::uint32_t& max_bytes) {
  if (awaits_budget_ || awaits_client_) return false;
  ResponseBudget& budget = group_.response_budget();
  const bool known_reader = session_.written_bytes() >= kKnownReaderBytes;
  const bool is_cut = !budget.below_low_watermark() && !known_reader && max_bytes > limits::kFairClientBytes;
  if (is_cut) max_bytes = limits::kFairClientBytes;
  used_ = true;
  if (bytes_ > 0) return true;  // granted meanwhile
  if (!budget.idle() && session_.has_unread_responses()) {
    awaits_client_ = true;
    session_.restart_reply_clock();
    group_.wait_until_read(session_.weak_from_this());
    return false;
  }
  const std::size_t bytes = expected_reply(max_bytes, is_cut);
  if (budget.try_reserve(bytes, known_reader)) {
    enter(bytes);
    return true;
  }
  awaits_budget_ = true;
  group_.wait_for_response_budget(bytes, [weak = session_.weak_from_this(), this, bytes] {
    const auto keep_alive = weak.lock();
    return keep_alive && on_granted(bytes);
  });
  return false;
}

bool ResponseReservation::on_granted(std::size_t bytes) {
  awaits_budget_ = false;
  if (!session_.open()) return false;
  enter(bytes);
  used_ = false;
  session_.schedule_turn();  // which submits the FETCH
  return true;
}

void ResponseReservation::enter(std::size_t bytes) {
  bytes_ = bytes;
  round_ = group_.response_budget().round();
  conflicts_ = group_.response_budget().conflicts();
}

void ResponseReservation::on_client_caught_up() {
  awaits_client_ = false;
  session_.schedule_turn();  // which submits the FETCH
}

std::size_t ResponseReservation::expected_reply(std::size_t max_bytes, bool is_cut) const {
  if (!last_reply_bytes_) return is_cut ? std::max<std::size_t>(max_bytes, limits::kMaxBatchBytes) : max_bytes;
  // A client that has caught up gets small responses, and should not wait for budget like one that lags. One record is
  // always returned, however large.
  const std::size_t largest = std::max(max_bytes, *last_reply_bytes_);
  return std::max(group_.response_budget().min_reservation(), std::min(largest, 2 * *last_reply_bytes_));
}

void ResponseReservation::release_if_done() {
  if (bytes_ == 0 || session_.responses().in_flight() > 0) return;
  used_ = false;
  release();
}

void ResponseReservation::release() { group_.response_budget().release(std::exchange(bytes_, 0), round_); }

}  // namespace walrus::net
