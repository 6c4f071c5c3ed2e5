// Decides when the files of a WAL are replaced, so that the records of deleted segments leave them. Otherwise a quiet
// WAL would keep them for months.
//
// The files are replaced `delay` after a deletion, but at most once in `delay` * limits::kWalErasePauseFactor, since
// new files must be filled with zeros. Deleting records from before the last replacement starts none. Loop thread only.
#pragma once

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "io/loop.h"

namespace walrus::storage {

class WalEraser {
 public:
  /// With a `delay` of 0, `replace_files` never runs.
  WalEraser(io::Loop& loop, io::Duration delay, io::Task replace_files)
      : loop_(loop), delay_(delay), replace_files_(std::move(replace_files)) {}

  /// The WAL has files of an earlier process, which may have ended before it could replace them.
  void on_old_files() { run_at(loop_.now() + delay_ * limits::kWalErasePauseFactor); }
  /// The files may have records that were deleted just now.
  void on_deletion() { run_at(std::max(loop_.now() + delay_, not_before_)); }
  void stop() {
    delay_ = {};
    timer_.cancel();
  }

 private:
  void run_at(io::TimePoint at) {
    if (delay_ == io::Duration() || (timer_.armed() && due_ <= at)) return;
    due_ = at;
    timer_ = loop_.after(at - loop_.now(), [this] {
      not_before_ = loop_.now() + delay_ * limits::kWalErasePauseFactor;
      replace_files_();
    });
  }

  io::Loop& loop_;
  io::Duration delay_;
  io::Task replace_files_;
  io::TimePoint due_;
  io::TimePoint not_before_;
  io::Timer timer_;
};

}  // namespace walrus::storage
