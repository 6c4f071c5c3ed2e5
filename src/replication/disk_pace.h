// Compares the disk of a segment's leader with those of its followers, which write the same batches.
//
// It follows one append at a time. That append was slow if the leader's disk took ten times as long as the quorum, and
// at least 10 ms. The disk is slow after limits::kSlowAfter of such appends, and at least three. Pure; one thread.
#pragma once

#include <algorithm>
#include <optional>

#include "base/ids.h"
#include "base/limits.h"
#include "io/loop.h"

namespace walrus::replication {

class DiskPace {
 public:
  void appended(Offset end, io::TimePoint now) {
    if (!followed_) followed_ = Append{.end = end, .begun = now};
  }

  /// The commit offset or the leader's own durable end has moved. True once each time that the disk is found slow.
  bool moved(Offset commit, Offset durable, io::TimePoint now) {
    if (!followed_) return false;
    const io::Duration took = now - followed_->begun;
    if (!followed_->quorum_took && commit >= followed_->end) followed_->quorum_took = took;
    if (durable < followed_->end) return false;
    const bool slow = followed_->quorum_took && took >= std::max(kFactor * *followed_->quorum_took, kLeastSlow);
    if (slow_appends_ == 0) slow_since_ = followed_->begun;
    slow_appends_ = slow ? slow_appends_ + 1 : slow_appends_ / 2;
    followed_.reset();
    if (slow_appends_ < kLeastAppends || now - slow_since_ < limits::kSlowAfter) return false;
    slow_appends_ = 0;
    return true;
  }

 private:
  static constexpr int kFactor = 10;
  static constexpr io::Duration kLeastSlow = std::chrono::milliseconds(10);
  static constexpr unsigned kLeastAppends = 3;

  struct Append {
    Offset end;
    io::TimePoint begun;
    std::optional<io::Duration> quorum_took;
  };

  std::optional<Append> followed_;
  unsigned slow_appends_ = 0;  // halved by each that is not slow: followers have bad moments, too
  io::TimePoint slow_since_{};
};

}  // namespace walrus::replication
