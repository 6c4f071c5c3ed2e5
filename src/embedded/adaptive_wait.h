// How an appending thread waits for the disk: normally it sleeps. But putting a thread to sleep and waking it takes
// about as long as a write to a fast disk. So a lone thread that appends one record right after the other, and has
// nothing else to do, spins for about as long as recent writes took.
//
// Any thread.
#pragma once

#include <atomic>
#include <chrono>

#include "base/adaptive_choice.h"
#include "embedded/one_shot_event.h"

namespace walrus::embedded {

class AdaptiveWait {
 public:
  /// Returns once the event has happened.
  void wait_for(const OneShotEvent& event);

 private:
  using Clock = std::chrono::steady_clock;
  void wait_as_only_thread(const OneShotEvent& event);
  bool stay_awake(const OneShotEvent& event, Clock::time_point began) const;

  std::atomic<std::uint32_t> waiting_{0};
  // Used only by the thread that began to wait when no other thread waited, until it returns.
  AdaptiveChoice awake_;
  Clock::time_point last_done_{};
  Clock::duration usual_{};
};

}  // namespace walrus::embedded
