// Runs blocking writes one after the other, off the loop. For the node loop, whose heartbeats must not wait for a busy
// disk (docs/internals/adr/0080).
//
// How it fails: after a write has failed, none of the later ones runs until cancel().
//
// Loop thread only, except for the writes themselves.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "base/result.h"
#include "io/disk_worker.h"
#include "io/file.h"
#include "io/loop.h"

namespace walrus::io {

class WriteQueue {
 public:
  /// `on_ended` runs in a task of its own after writes have ended, also if they have failed. `loop` and `disk` outlive
  /// the queue, and so does all that the writes use.
  WriteQueue(
      Loop& loop, Disk& disk, Task on_ended = [] {})
      : loop_(loop), worker_(disk.make_worker(loop)), on_ended_(std::move(on_ended)) {}

  /// `then` runs on the loop if the write has succeeded, and must not call the queue.
  void add(DiskWorker::Work write, Task then = [] {});
  /// Blocks until all writes have ended.
  Status finish();
  /// Waits for the write in flight, and drops the others. Returns status(), which is then reset.
  Status cancel();

  /// The first failure.
  const Status& status() const { return status_; }
  bool idle() const { return !in_flight_ && waiting_.empty(); }
  /// Writes are numbered from 1: the number of the last one that was added, begun, or has succeeded.
  std::uint64_t added() const { return added_; }
  std::uint64_t begun() const { return added_ - waiting_.size(); }
  std::uint64_t succeeded() const { return succeeded_; }
  /// How long the last write took.
  Duration latency() const { return latency_; }

 private:
  struct Write {
    DiskWorker::Work work;
    Task then;
  };
  void start_next();
  void end(Status result);

  Loop& loop_;
  const std::unique_ptr<DiskWorker> worker_;
  Task on_ended_;
  std::deque<Write> waiting_;
  Task in_flight_;  // the `then` of the write in flight
  Status status_;
  std::uint64_t added_ = 0;
  std::uint64_t succeeded_ = 0;
  TimePoint begun_at_{};
  Duration latency_{0};
  Timer notice_;
};

}  // namespace walrus::io
