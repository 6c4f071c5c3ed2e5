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
// Writers wait for a disk that lacks an append for 400 ms. So the fullest of several equal disks stays below kFarSlow,
// and the others stay busy. Two appends that are this much slower than the quorum are enough.
constexpr io::Duration kFarSlow = std::chrono::milliseconds(600);
constexpr int kFarFactor = 20;

}  // namespace

bool DiskPace::is_far_slower() const { return slow_latency_ >= kFarSlow && own_time_ >= kFarFactor * quorum_time_; }

bool DiskPace::moved(Offset high_watermark, Offset durable, io::TimePoint now) {
  if (!followed_) return false;
  const io::Duration took = now - followed_->begun;
  if (!followed_->quorum_took && high_watermark >= followed_->end) followed_->quorum_took = took;
  if (durable < followed_->end) return false;
  const bool slow = followed_->quorum_took && took >= std::max(kFactor * *followed_->quorum_took, kMinSlow);
  if (slow_appends_ == 0) {
    slow_since_ = followed_->begun;
    slow_latency_ = {};
    own_time_ = {};
    quorum_time_ = {};
  }
  own_time_ += took;
  quorum_time_ += followed_->quorum_took.value_or(took);
  slow_latency_ = std::max(slow_latency_, took);
  slow_appends_ = slow ? slow_appends_ + 1 : slow_appends_ / 2;
  followed_.reset();
  const bool has_enough = slow_appends_ >= kMinAppends || (slow_appends_ > 1 && is_far_slower() && took >= kFarSlow);
  if (!has_enough || now - slow_since_ < limits::kSlowAfter) return false;
  slow_appends_ = 0;
  falls_behind_ = 2 * took > now - slow_since_;
  return true;
}

}  // namespace walrus::replication
