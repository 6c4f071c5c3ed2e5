// The budget of a shard for responses to fetches: those in progress, and those that clients have not read yet (unsent).
// It adds two rules to a ByteBudget.
//
// Few responses are in progress at a time, so that the loop serves other requests between them. A fetch that waits for
// another node costs the loop nothing: when none has finished since the last check_progress(), those in progress count
// as stalled, and others begin.
//
// Clients that do not read are limited first. Unless the budget is idle, a client gets a response only when it has read
// the one before. Above the low watermark it gets small ones until it is known to read (ResponseReservation::reserve).
// While the budget is exhausted, known readers use a reserve, and clients that read nothing are disconnected sooner
// (ClientSession::overdue). One thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/limits.h"
#include "net/client/byte_budget.h"

namespace walrus::net {

inline constexpr std::size_t kResponseBudgetBytes = 64 * limits::kMiB;
/// Max bytes of responses in progress: each MiB keeps the loop busy for about a millisecond. Two responses of the usual
/// size fit, and small ones beside them.
inline constexpr std::size_t kMaxInProgressBytes = 3 * limits::kMiB;
/// Extra bytes beyond the budget, for clients that are known to read.
inline constexpr std::size_t kReaderReserveBytes = 16 * limits::kMiB;
/// A client that was sent this much has read some of it: a socket's buffer holds less.
inline constexpr std::size_t kKnownReaderBytes = 256 * limits::kKiB;
/// The largest response, for a client that keeps no other waiting (ResponseReservation::allowed_bytes).
inline constexpr std::size_t kMaxGrownResponseBytes = 16 * limits::kMiB;
/// With stalled responses the total may be this many times the budget.
inline constexpr std::size_t kMaxBudgetMultiple = 4;

class ResponseBudget final : public ByteBudget {
 public:
  ResponseBudget(std::size_t limit, std::size_t max_in_progress)
      : ByteBudget(limit), max_in_progress_(max_in_progress), allowed_(max_in_progress) {}

  /// `known_reader`: the client has read all its responses so far, at least kKnownReaderBytes.
  bool try_reserve(std::size_t bytes, bool known_reader);
  /// Releases bytes that were reserved while round() was `round`.
  void release(std::size_t bytes, std::uint64_t round);
  /// Rises whenever the responses in progress are found to be stalled.
  std::uint64_t round() const { return round_; }
  /// How often a response has not fitted into the budget at once.
  std::uint64_t conflicts() const { return conflicts_; }
  /// Updates one connection's share of unsent(): the bytes of responses that its socket has not accepted.
  void change_unsent(std::size_t before, std::size_t now);
  /// To be called from time to time while has_waiters().
  void check_progress();

  bool below_low_watermark() const { return in_progress() + unsent_ <= limit_ / 4; }
  bool idle() const { return below_low_watermark() && !has_waiters(); }
  /// Unsent responses leave too little budget for the next response.
  bool exhausted() const { return unsent_ >= limit_ || (has_waiters() && unsent_ + waiters_.front().bytes > limit_); }
  std::size_t unsent() const { return unsent_; }

 private:
  bool fits(std::size_t bytes) const override { return fits_in(bytes, limit_); }
  bool fits_in(std::size_t bytes, std::size_t limit) const;
  std::size_t in_progress() const { return reserved_ - stalled_; }
  void reset_if_no_waiters();

  const std::size_t max_in_progress_;
  std::size_t allowed_;      // max bytes in progress at a time; grows while no response finishes
  std::size_t stalled_ = 0;  // bytes reserved in earlier rounds
  std::size_t unsent_ = 0;
  std::uint64_t round_ = 0;
  std::uint64_t conflicts_ = 0;
  bool progressed_ = false;  // a response has finished since the last check
};

}  // namespace walrus::net
