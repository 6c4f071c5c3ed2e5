// Notices a disk that hangs: it has had pending work for limits::kQuorumTimeout without any progress. Loop thread only.
#pragma once

#include <functional>

#include "base/limits.h"
#include "io/loop.h"

namespace walrus::storage {

class HangWatch {
 public:
  /// `waited_for` tells whether the disk has pending work that somebody waits for. `on_hang` runs when the disk hangs.
  HangWatch(io::Loop& loop, std::move_only_function<bool()> waited_for, io::Task on_hang);

  bool hangs() const { return hangs_; }
  /// Restarts the timeout: the disk has completed some work, or has got work after being idle.
  void on_progress() { last_progress_ = loop_.turn_time(); }
  /// The disk does not hang, or it is worth waiting for it again.
  void clear() { hangs_ = false; }
  void watch() {
    if (!timer_.armed()) check_after(limits::kQuorumTimeout);
  }
  void stop() { timer_.cancel(); }

 private:
  void check_after(io::Duration delay);

  io::Loop& loop_;
  std::move_only_function<bool()> waited_for_;
  io::Task on_hang_;
  bool hangs_ = false;
  io::TimePoint last_progress_{};
  io::Timer timer_;
};

}  // namespace walrus::storage
