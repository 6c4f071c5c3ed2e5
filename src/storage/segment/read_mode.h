// Decides whether the read cache bypasses the page cache. Filling the page cache costs the loop more time than a fast
// disk needs to read the same bytes again. On a slow disk it is the other way round. Pure; one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/adaptive_choice.h"
#include "base/limits.h"
#include "io/loop.h"

namespace walrus::storage {

class ReadMode {
 public:
  static constexpr std::uint64_t kWindowBytes = 32 * limits::kMiB;    ///< bytes read between two decisions
  static constexpr auto kSlowWindow = std::chrono::milliseconds(80);  ///< disk time of a slow window: 400 MiB/s

  bool direct() const { return direct_; }

  void on_started(io::TimePoint now) {
    if (in_flight_++ == 0) busy_since_ = now;
  }

  void on_finished(std::uint64_t bytes, io::TimePoint now) {
    --in_flight_;
    busy_ += now - busy_since_;
    busy_since_ = now;
    bytes_ += bytes;
    if (bytes_ < kWindowBytes) return;
    if (direct_) {
      if (busy_ < kSlowWindow) {
        choice_.paid_off();
      } else {
        choice_.did_not_pay();
      }
    }
    direct_ = choice_.should_try();
    bytes_ = 0;
    busy_ = {};
  }

 private:
  AdaptiveChoice choice_;
  bool direct_ = true;
  std::size_t in_flight_ = 0;
  io::TimePoint busy_since_;
  io::Duration busy_ = {};   // time with a read in flight, in this window
  std::uint64_t bytes_ = 0;  // bytes read in this window
};

}  // namespace walrus::storage
