// An event that happens once. Any number of threads may wait for it, and one system call wakes them all. For tens of
// threads the wake-up takes about as long as a write to a fast disk. That time is not wasted: the threads that wake
// first add their next record meanwhile, and it joins the next write. No waking thread takes a lock, which would
// serialize them.
//
// Whatever happened before set() is visible after wait(). Any thread.
#pragma once

#include <linux/futex.h>
#include <sys/syscall.h>

#include <atomic>
#include <climits>
#include <cstdint>
#include <unistd.h>

namespace walrus::embedded {

class OneShotEvent {
 public:
  void wait() const {
    std::uint32_t state = state_.load(std::memory_order_acquire);
    if (state == kSet) return;
    while (state != kSet) {
      // kAwaited tells set() that a thread waits. Without a waiter, set() needs no system call.
      if (state == kNotSet && !state_.compare_exchange_weak(state, kAwaited, std::memory_order_acquire)) continue;
      ::syscall(SYS_futex, &state_, FUTEX_WAIT_PRIVATE, kAwaited, nullptr, nullptr, 0);
      state = state_.load(std::memory_order_acquire);
    }
  }

  bool is_set() const { return state_.load(std::memory_order_acquire) == kSet; }

  void set() {
    if (state_.exchange(kSet, std::memory_order_acq_rel) != kAwaited) return;
    ::syscall(SYS_futex, &state_, FUTEX_WAKE_PRIVATE, INT_MAX, nullptr, nullptr, 0);
  }

  /// Prepares the event for another use. REQUIRES: no thread is in wait() or set().
  void reset() { state_.store(kNotSet, std::memory_order_relaxed); }

 private:
  enum : std::uint32_t { kNotSet, kAwaited, kSet };
  mutable std::atomic<std::uint32_t> state_{kNotSet};
  static_assert(sizeof(state_) == sizeof(std::uint32_t));
};

}  // namespace walrus::embedded
