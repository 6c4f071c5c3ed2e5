#include "embedded/adaptive_wait.h"

#include <algorithm>
#include <thread>

#include "embedded/pause.h"

namespace walrus::embedded {
namespace {

using namespace std::chrono_literals;
constexpr auto kRightAfter = 50us;     ///< a thread that appends again within this time has no other work
constexpr auto kLongestAwake = 300us;  ///< a thread sleeps when the disk takes longer
constexpr int kChecksPerClock = 64;

}  // namespace

void AdaptiveWait::wait_for(const OneShotEvent& event) {
  if (waiting_.fetch_add(1, std::memory_order_acq_rel) == 0) {
    wait_as_only_thread(event);
  } else {
    event.wait();
  }
  waiting_.fetch_sub(1, std::memory_order_acq_rel);
}

void AdaptiveWait::wait_as_only_thread(const OneShotEvent& event) {
  static const bool several_cores = std::thread::hardware_concurrency() > 1;
  const auto began = Clock::now();
  const bool promising = several_cores && began - last_done_ < kRightAfter && usual_ < kLongestAwake;
  if (promising && awake_.should_try()) {
    if (stay_awake(event, began)) {
      awake_.paid_off();
    } else {
      awake_.did_not_pay();
    }
  }
  event.wait();
  last_done_ = Clock::now();
  usual_ += (last_done_ - began - usual_) / 8;
}

/// True when the event has happened meanwhile.
bool AdaptiveWait::stay_awake(const OneShotEvent& event, Clock::time_point began) const {
  const auto until = began + std::min<Clock::duration>(2 * usual_, kLongestAwake);
  while (waiting_.load(std::memory_order_relaxed) == 1) {
    for (int i = 0; i < kChecksPerClock; ++i) {
      if (event.is_set()) return true;
      pause_briefly();
    }
    if (Clock::now() >= until) return false;
  }
  return event.is_set();
}

}  // namespace walrus::embedded
