// Compares the disk of a segment's leader with those of its followers, which write the same batches.
//
// It follows one append at a time, and compares the time until the leader's disk has it with the time until the quorum
// has it. Pure; one thread.
#pragma once

#include <optional>

#include "base/ids.h"
#include "io/loop.h"

namespace walrus::replication {

class DiskPace {
 public:
  void appended(Offset end, io::TimePoint now) {
    if (!followed_) followed_ = Append{.end = end, .begun = now};
  }
  bool follows_append() const { return followed_.has_value(); }

  /// The high watermark or the leader's own durable end has moved. True once each time that the disk is found slow.
  bool moved(Offset high_watermark, Offset durable, io::TimePoint now);
  /// When the disk was last found slow, it had taken less than half as many records as the quorum since it became so.
  bool falls_behind() const { return falls_behind_; }
  /// The slow appends that led to that finding took so long that overload does not explain them.
  bool is_far_slower() const;
  /// The longest append of the slow ones that led to that finding.
  io::Duration slow_latency() const { return slow_latency_; }
  /// The quorum has the followed append, and the leader's disk has lacked it for this long.
  bool lacks_append_for(io::Duration time, io::TimePoint now) const {
    return followed_ && followed_->quorum_took && now - followed_->begun - *followed_->quorum_took >= time;
  }

 private:
  struct Append {
    Offset end;
    io::TimePoint begun;
    std::optional<io::Duration> quorum_took;
  };

  std::optional<Append> followed_;
  unsigned slow_appends_ = 0;  // halved by each append that is not slow: followers have bad moments, too
  io::TimePoint slow_since_{};
  io::Duration slow_latency_{0};
  io::Duration own_time_{0};  // these two are sums over the appends since slow_since_
  io::Duration quorum_time_{0};
  bool falls_behind_ = false;
};

}  // namespace walrus::replication
