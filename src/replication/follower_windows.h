// What the leaders of one shard share about their own disk, and about each follower: the window of their batches in
// flight, and when the follower last made progress. The segments take turns, so a slow follower has a short queue on
// the link and on its disk, and catches up from the leader's files (docs/internals/adr/0079). Loop thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "base/ids.h"
#include "base/limits.h"
#include "base/memory_pools.h"
#include "io/admission.h"
#include "io/callback_guard.h"
#include "replication/unsent_batches.h"

namespace walrus::replication {

class FollowerWindow {
 public:
  /// Longer than that of the clients' writes, so that the window limits only a follower that the quorum does not need.
  static constexpr auto kTarget = 2 * limits::kWriteDelayTarget;

  /// `falls_behind` runs now and then while the follower is only a little slower than its leaders. `memory` is for two
  /// followers.
  explicit FollowerWindow(
      io::Loop& loop, const MemoryAmounts& memory = kLargestMemory, std::function<void()> falls_behind = [] {});

  io::Admission& admission() { return admission_; }
  UnsentBatches::Budget& unsent() { return unsent_; }
  void on_appended(std::uint64_t bytes) { appended_bytes_ += bytes; }
  void on_acknowledged(std::uint64_t bytes, io::TimePoint now) {
    acknowledged_bytes_ += bytes;
    acknowledged_at_ = now;
  }
  /// When the follower last acknowledged new records of any segment.
  io::TimePoint acknowledged_at() const { return acknowledged_at_; }

 private:
  void compare_rates_later();

  io::Admission admission_;
  const std::function<void()> falls_behind_;
  io::TimePoint acknowledged_at_ = io::TimePoint::min();
  UnsentBatches::Budget unsent_;
  std::uint64_t appended_bytes_ = 0;  // these two since the last comparison
  std::uint64_t acknowledged_bytes_ = 0;
  io::Timer comparison_;
};

/// The leaders' own disk, which the quorum does not need either. It has a queue while it lacks an append for too long.
class OwnDisk final : public io::Stage {
 public:
  /// Longer than the queue that the leaders on other nodes keep on this disk.
  static constexpr auto kLate = 2 * FollowerWindow::kTarget;
  /// Only a disk that is much slower than the others lacks an append for this long although writers have waited for it.
  static constexpr auto kFarBehind = 3 * kLate;

  /// Held by a leader that has such an append.
  class Late {
   public:
    explicit Late(std::shared_ptr<OwnDisk> disk) : disk_(std::move(disk)) { ++disk_->late_; }
    ~Late() {
      --disk_->late_;
      disk_->late_until_ = disk_->loop_.turn_time();
    }
    Late(const Late&) = delete;
    Late& operator=(const Late&) = delete;

   private:
    const std::shared_ptr<OwnDisk> disk_;
  };

  explicit OwnDisk(io::Loop& loop) : loop_(loop) {}
  bool has_queue() const override { return late_ > 0; }
  bool has_caught_up() const override { return late_ == 0 && loop_.turn_time() > late_until_ + 2 * kLate; }

 private:
  io::Loop& loop_;
  std::size_t late_ = 0;
  io::TimePoint late_until_ = io::TimePoint::min();
};

class FollowerWindows {
 public:
  /// `writes` admits the shard's clients, and outlives the object.
  explicit FollowerWindows(io::Admission& writes, const MemoryAmounts& memory = kLargestMemory)
      : writes_(writes), memory_(memory) {
    writes.add_stage(*own_disk_);
  }

  const std::shared_ptr<OwnDisk>& own_disk() const { return own_disk_; }
  bool is_overloaded() const { return writes_.is_overloaded(); }
  bool has_given_up_own_disk() const { return writes_.has_given_up(*own_disk_); }
  /// The replica has a queue and sets the writers' pace, so it falls no further behind.
  bool writers_wait_for(NodeId follower) { return writes_.follows(of(follower)->admission()); }
  bool writers_wait_for_own_disk() const { return writes_.follows(*own_disk_); }
  /// Makes writers wait for the replicas that have a queue, also if the quorum keeps up with them.
  void wait_for_replicas() { writes_.begin_queue(); }

  /// How long background work for a node should wait: behind the writers, and behind the batches for that node.
  io::Duration background_pause(NodeId node, std::uint64_t bytes) const;
  io::Loop& loop() const { return writes_.loop(); }

  std::shared_ptr<FollowerWindow> of(NodeId follower);
  /// The amounts `unsent_batches` and `follower_windows`.
  MemoryAmounts memory() const;

 private:
  io::Admission& writes_;
  const MemoryAmounts memory_;
  const std::shared_ptr<OwnDisk> own_disk_ = std::make_shared<OwnDisk>(writes_.loop());
  std::map<NodeId, std::shared_ptr<FollowerWindow>> windows_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::replication
