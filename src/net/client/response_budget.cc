#include "net/client/response_budget.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace walrus::net {

bool ResponseBudget::fits_in(std::size_t bytes, std::size_t limit) const {
  if (in_progress() > 0 && in_progress() + bytes > allowed_) return false;
  if (reads_ != nullptr && reads_->is_full()) return false;
  const std::size_t total = reserved_ + unsent_;
  return total == 0 || (total - stalled_ + bytes <= limit && total + bytes <= max_total_);
}

bool ResponseBudget::try_reserve(std::size_t bytes, bool known_reader) {
  if (ByteBudget::try_reserve(bytes)) return true;
  ++conflicts_;
  // Known readers use the reserve only while the budget is exhausted. Otherwise the waiters come first.
  if (!known_reader || !exhausted() || !fits_in(bytes, limit_ + reader_reserve())) return false;
  reserved_ += bytes;
  return true;
}

void ResponseBudget::release(std::size_t bytes, std::uint64_t round) {
  if (bytes == 0) return;
  if (round != round_) stalled_ -= bytes;
  progressed_ = true;
  ByteBudget::release(bytes);
  reset_if_no_waiters();
}

void ResponseBudget::change_unsent(std::size_t before, std::size_t now) {
  WALRUS_ASSERT(before <= unsent_);
  unsent_ = unsent_ - before + now;
  if (now >= before) return;
  grant();
  reset_if_no_waiters();
}

void ResponseBudget::check_progress() {
  if (std::exchange(progressed_, false)) {
    allowed_ = max_in_progress_;
  } else {
    allowed_ = std::min(2 * allowed_, max_total_);
    stalled_ = reserved_;
    ++round_;
  }
  grant();
  reset_if_no_waiters();
}

void ResponseBudget::reset_if_no_waiters() {
  if (!has_waiters()) allowed_ = max_in_progress_;
}

}  // namespace walrus::net
