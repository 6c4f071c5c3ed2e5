// The pauses between the attempts of requests (ask_leader.h). A node that stops ends them at once, so that their
// clients can try another node. Loop thread only.
#pragma once

#include <list>
#include <utility>

#include "base/result.h"
#include "io/file.h"
#include "io/flow.h"
#include "io/loop.h"

namespace walrus::broker {

class RetryPauses {
 public:
  explicit RetryPauses(io::Loop& loop) : loop_(loop) {}

  /// Lasts for `time`, or fails with kShuttingDown at stop().
  io::Flow<Status> pause(io::Duration time) {
    if (stopped_) co_return fail(ErrorCode::kShuttingDown);
    co_return co_await io::completion<Status>([&](auto done) {
      const auto entry = pauses_.insert(pauses_.end(), {.done = std::move(done)});
      entry->timer = loop_.after(time, [this, entry] { end(entry, {}); });
    });
  }

  void stop() {
    stopped_ = true;
    while (!pauses_.empty()) end(pauses_.begin(), fail(ErrorCode::kShuttingDown));
  }

 private:
  struct Pause {
    io::Done done;
    io::Timer timer = {};
  };

  void end(std::list<Pause>::iterator entry, Status status) {
    io::Done done = std::move(entry->done);
    pauses_.erase(entry);
    done(std::move(status));
  }

  io::Loop& loop_;
  std::list<Pause> pauses_;
  bool stopped_ = false;
};

}  // namespace walrus::broker
