// The budget of a shard for responses to fetches: those in progress, and those that clients have not read yet (unsent).
// It adds two rules to a ByteBudget.
//
// Few responses are in progress at a time, so that the loop serves other requests between them. A fetch that waits for
// another node costs the loop nothing: when none has finished since the last check_progress(), those in progress count
// as stalled, and others begin.
//
// Clients that do not read are limited first. Unless the budget is idle, a client gets a response only when it has read
// the one before. Above the low watermark it gets small ones until it is known to read (ResponseReservation::reserve).
// While the budget is exhausted, known readers use a reserve, and clients that read too little are disconnected
// (ClientSession::overdue). One thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/limits.h"
#include "base/memory_pools.h"
#include "io/fetch_reads.h"
#include "net/client/byte_budget.h"

namespace walrus::net {

/// Max bytes of responses in progress: each MiB keeps the loop busy for about a millisecond. Two responses of the usual
/// size fit, and small ones beside them.
inline constexpr std::size_t kMaxInProgressBytes = 3 * limits::kMiB;
/// A client that was sent this much has read some of it: a socket's buffer holds less.
inline constexpr std::size_t kKnownReaderBytes = 256 * limits::kKiB;
/// The budget of a shard with plenty of memory.
inline constexpr std::size_t kMaxResponseBudgetBytes = 64 * limits::kMiB;
/// The bytes a second that all clients together must read of an exhausted budget.
inline constexpr std::size_t kMinDrainRate = 512 * limits::kKiB;

class ResponseBudget final : public ByteBudget {
 public:
  /// With stalled responses the total may be `max_total`. `reads` outlives the budget.
  ResponseBudget(std::size_t limit, std::size_t max_total, std::size_t max_in_progress,
                 const io::FetchReads* reads = nullptr)
      : ByteBudget(limit),
        reads_(reads),
        max_total_(max_total),
        max_in_progress_(max_in_progress),
        allowed_(max_in_progress) {}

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

  /// The extra bytes beyond the budget for clients that are known to read. It is also the largest response, for a
  /// client that keeps no other waiting (ResponseReservation::allowed_bytes).
  std::size_t reader_reserve() const { return limit_ / 4; }
  /// What a client that has caught up reserves, although its next response may be large. The smaller the budget, the
  /// fewer such surprises it can bear. An idle budget bears more, but not any number: many clients may ask at once.
  std::size_t min_reservation() const {
    const std::size_t scaled = limits::kFairClientBytes * kLargestMemory.responses / max_total_;
    return std::clamp(idle() ? scaled / 4 : scaled, limits::kFairClientBytes, limits::kMaxBatchBytes);
  }
  bool below_low_watermark() const { return in_progress() + unsent_ <= limit_ / 4; }
  bool idle() const { return below_low_watermark() && !has_waiters(); }
  /// Unsent responses leave too little budget for the next response.
  bool exhausted() const { return unsent_ >= limit_ || (has_waiters() && unsent_ + next_bytes() > limit_); }
  /// While others wait, the bytes a second that a client must read of its `unsent` ones. Otherwise a few
  /// clients that read very slowly would keep all others waiting.
  std::size_t min_read_rate(std::size_t unsent) const {
    return exhausted() && has_waiters() ? kMinDrainRate * unsent / limit_ : 0;
  }
  std::size_t unsent() const { return unsent_; }

 private:
  bool fits(std::size_t bytes) const override { return fits_in(bytes, limit_); }
  bool fits_in(std::size_t bytes, std::size_t limit) const;
  std::size_t in_progress() const { return reserved_ - stalled_; }
  void reset_if_no_waiters();

  const io::FetchReads* const reads_;
  const std::size_t max_total_;
  const std::size_t max_in_progress_;
  std::size_t allowed_;      // max bytes in progress at a time; grows while no response finishes
  std::size_t stalled_ = 0;  // bytes reserved in earlier rounds
  std::size_t unsent_ = 0;
  std::uint64_t round_ = 0;
  std::uint64_t conflicts_ = 0;
  bool progressed_ = false;  // a response has finished since the last check
};

}  // namespace walrus::net
