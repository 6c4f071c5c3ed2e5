// Callbacks that wait until the high watermark, or the last stable offset, of an open segment is past an offset. There
// is one callback for each queue of this node and for each other node, not for each reader: broker/tail_watch.h groups
// the readers. Loop thread only.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "base/ids.h"
#include "base/result.h"
#include "base/transaction.h"
#include "io/loop.h"

namespace walrus::leader {

/// Gets the current watermarks, or an error if the leader has ended.
using WatermarksDone = std::move_only_function<void(Result<Watermarks>)>;

class HighWatermarkWaiters {
 public:
  explicit HighWatermarkWaiters(io::Loop& loop) : loop_(loop) {}

  /// `done` runs once the readable end is past `beyond`, or after `max_wait`.
  void add(Isolation isolation, Offset beyond, io::Duration max_wait, const Watermarks& now, WatermarksDone done);
  void moved(const Watermarks& now);
  void end(const Error& error);
  bool empty() const { return waiting_.empty(); }

 private:
  struct Waiting {
    Isolation isolation;
    Offset beyond;
    io::TimePoint until;
    WatermarksDone done;
  };
  void arm();
  void expire();

  io::Loop& loop_;
  std::list<Waiting> waiting_;
  Watermarks now_;
  io::Timer timer_;
};

}  // namespace walrus::leader
