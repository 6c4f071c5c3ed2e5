// Runs a task when all operations that began before it have ended. Later operations do not delay the task, since under
// a steady load some operation is always in flight. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "io/loop.h"

namespace walrus::embedded {

class InFlightBarrier {
 public:
  using Mark = std::uint64_t;

  /// Begins an operation. Pass the result to end().
  Mark begin() {
    ++spans_.back().open;
    return first_ + spans_.size() - 1;
  }

  /// May run tasks that wait.
  void end(Mark mark) {
    Span& span = spans_[mark - first_];
    WALRUS_ASSERT(span.open > 0);
    --span.open;
    while (spans_.size() > 1 && spans_.front().open == 0) {
      std::vector<io::Task> then = std::move(spans_.front().then);
      spans_.pop_front();
      ++first_;
      for (io::Task& task : then) task();
    }
  }

  /// Runs `task` once all operations begun so far have ended; at once if none is in flight.
  void when_ended(io::Task task) {
    if (spans_.size() == 1 && spans_.front().open == 0) return task();
    spans_.back().then.push_back(std::move(task));
    spans_.emplace_back();
  }

 private:
  /// The operations begun between two calls of when_ended(), and the tasks that wait for these and all earlier ones.
  struct Span {
    std::size_t open = 0;
    std::vector<io::Task> then;
  };
  std::deque<Span> spans_ = std::deque<Span>(1);  // never empty; new operations join the last one
  Mark first_ = 0;                                // of spans_.front()
};

}  // namespace walrus::embedded
