// What the leaders of one shard share about each follower: the window of their batches in flight, and when the follower
// last made progress. The segments take turns, so a slow follower has a short queue on the link and on its disk, and
// catches up from the leader's files (docs/internals/adr/0079). Loop thread only.
#pragma once

#include <chrono>
#include <map>
#include <memory>

#include "base/ids.h"
#include "base/limits.h"
#include "io/admission.h"

namespace walrus::replication {

struct FollowerWindow {
  /// Longer than that of the clients' writes, so that the window limits only a follower that the quorum does not need.
  static constexpr auto kTarget = 2 * limits::kWriteDelayTarget;

  explicit FollowerWindow(io::Loop& loop)
      : admission(loop, {.target = kTarget, .max_bytes = limits::kMaxPeerQueuedBytes * 3 / 4}) {}

  io::Admission admission;
  io::TimePoint acknowledged_at = io::TimePoint::min();  ///< new records of any segment
};

class FollowerWindows {
 public:
  /// `writes` admits the shard's clients, and outlives the object.
  explicit FollowerWindows(io::Admission& writes) : writes_(writes) {}

  /// Writers have waited for a while. Then the slowest disk has a queue, even if it is only a little slower.
  bool is_overloaded() const {
    return writes_.queue_since() && writes_.loop().now() - *writes_.queue_since() >= 2 * limits::kSlowAfter;
  }

  std::shared_ptr<FollowerWindow> of(NodeId follower) {
    std::shared_ptr<FollowerWindow>& window = windows_[follower];
    if (window) return window;
    window = std::make_shared<FollowerWindow>(writes_.loop());
    writes_.add_stage(window->admission);
    return window;
  }

 private:
  io::Admission& writes_;
  std::map<NodeId, std::shared_ptr<FollowerWindow>> windows_;
};

}  // namespace walrus::replication
