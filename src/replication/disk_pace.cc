#include "replication/disk_pace.h"

#include <algorithm>

#include "base/limits.h"

namespace walrus::replication {
namespace {

// An append was slow if the leader's disk took kFactor times as long as the quorum, and at least kMinSlow. The quorum's
// time includes the network and the followers' queues: on busy machines a higher factor hides a slow disk.
constexpr int kFactor = 5;
constexpr io::Duration kMinSlow = std::chrono::milliseconds(10);
// The disk is slow once it has had slow appends for limits::kSlowAfter, and at least kMinAppends of them.
constexpr unsigned kMinAppends = 3;

}  // namespace

bool DiskPace::moved(Offset high_watermark, Offset durable, io::TimePoint now) {
  if (!followed_) return false;
  const io::Duration took = now - followed_->begun;
  if (!followed_->quorum_took && high_watermark >= followed_->end) followed_->quorum_took = took;
  if (durable < followed_->end) return false;
  const bool slow = followed_->quorum_took && took >= std::max(kFactor * *followed_->quorum_took, kMinSlow);
  if (slow_appends_ == 0) {
    slow_since_ = followed_->begun;
    slow_latency_ = {};
  }
  slow_latency_ = std::max(slow_latency_, took);
  slow_appends_ = slow ? slow_appends_ + 1 : slow_appends_ / 2;
  followed_.reset();
  if (slow_appends_ < kMinAppends || now - slow_since_ < limits::kSlowAfter) return false;
  slow_appends_ = 0;
  falls_behind_ = 2 * took > now - slow_since_;
  return true;
}

}  // namespace walrus::replication
