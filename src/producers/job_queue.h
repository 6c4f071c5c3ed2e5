// Runs background flows a few at a time, so that work for thousands of partitions does not crowd out the clients. Each
// caller bounds how many flows it adds. Loop thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "io/flow_set.h"

namespace walrus::producers {

class JobQueue {
 public:
  explicit JobQueue(io::Loop& loop) : loop_(loop) {}

  /// The flow begins after the call has returned.
  void add(io::Flow<> job) {
    waiting_.push_back(std::move(job));
    if (workers_.size() < kWorkers) workers_.start(work());
  }
  /// Lasts until all flows have ended, or for `timeout`.
  io::Flow<> await_empty(io::Duration timeout) { co_await io::with_timeout(loop_, timeout, drain()); }

 private:
  static constexpr std::size_t kWorkers = 16;

  io::Flow<bool> drain() {
    co_await workers_.await_empty();
    co_return true;
  }
  io::Flow<> work() {
    for (;;) {
      co_await io::next_turn(loop_);
      if (waiting_.empty()) co_return;
      io::Flow<> job = std::move(waiting_.front());
      waiting_.pop_front();
      co_await job;
    }
  }

  io::Loop& loop_;
  std::deque<io::Flow<>> waiting_;
  io::FlowSet workers_;
};

}  // namespace walrus::producers
