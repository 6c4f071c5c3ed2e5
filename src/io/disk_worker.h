// Runs blocking calls of a disk for a loop, which goes on meanwhile. Disk::make_worker() gives the kind that suits the
// disk. Most callers want a WriteQueue (write_queue.h), which keeps an order.
//
// Loop thread only, except for the work itself.
#pragma once

#include <functional>
#include <memory>

#include "base/result.h"
#include "io/loop.h"

namespace walrus::io {

class DiskWorker {
 public:
  /// May run on another thread, so it must not touch what the loop uses meanwhile.
  using Work = std::move_only_function<Status()>;

  /// Waits for work that has begun. No `done` runs afterwards.
  virtual ~DiskWorker() = default;
  /// `done` runs on the loop, never before the call returns. REQUIRES: no other work is in flight.
  virtual void start(Work work, std::move_only_function<void(Status)> done) = 0;
  /// Blocks until the work in flight has ended, and returns its result in place of `done`.
  virtual Status wait() = 0;
};

/// For a real disk. `loop` outlives the worker.
std::unique_ptr<DiskWorker> make_thread_worker(Loop& loop);

/// For a disk in memory: the work runs in a task, which `schedule` must pass to the loop.
std::unique_ptr<DiskWorker> make_task_worker(std::function<void(Task)> schedule);

}  // namespace walrus::io
