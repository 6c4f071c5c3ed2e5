// Whether the writers of any shard of a node wait. The shards share the disk and the links, so the others then suffer
// from that load, and add to it. Any thread.
#pragma once

#include <atomic>
#include <chrono>

#include "io/loop.h"

namespace walrus::io {

class NodeOverload {
 public:
  /// Writers that wait for their responses let a long queue end now and then. The overload goes on.
  static constexpr auto kLongestBreak = std::chrono::seconds(2);

  void note(TimePoint now) { until_ = now + kLongestBreak; }
  bool lasts(TimePoint now) const { return now <= until_.load(); }

 private:
  std::atomic<TimePoint> until_ = TimePoint::min();
};

}  // namespace walrus::io
