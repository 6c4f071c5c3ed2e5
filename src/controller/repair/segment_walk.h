// Visits the sealed and staged segments of a view, without most evicted ones, in rounds, a number of segments at a
// time. After a round in which no visit asked for another one, it is idle until the view has changed or wake() is
// called.
//
// One thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "metadata/state/view.h"

namespace walrus::controller {

class SegmentWalk {
 public:
  /// True: the segment needs work, and must be visited again in the next round.
  using Visit = std::function<bool(const metadata::PartitionPtr& partition, const metadata::SegmentInfo& segment)>;
  using Includes = std::function<bool(const metadata::PartitionInfo& partition)>;

  /// Visits all partitions.
  SegmentWalk() = default;
  /// Visits only the partitions for which `includes` is true. The others still count towards the size of a step.
  explicit SegmentWalk(Includes includes) : includes_(std::move(includes)) {}

  /// Visits about `max_segments` segments; a partition is never split. It stops early once `busy` returns true, and the
  /// next step continues there.
  void step(const metadata::View& view, std::size_t max_segments, const Visit& visit,
            const std::function<bool()>& busy = {});
  /// Segments may need work for another reason than a new view. Another whole round follows, also after one in flight.
  void wake() {
    resting_ = false;
    again_ = true;
  }

 private:
  void begin_round(metadata::Version version);
  void visit_segments(const metadata::PartitionPtr& partition, const Visit& visit);

  Includes includes_;
  std::string last_partition_;     // the partition visited last; empty between rounds
  metadata::Version version_ = 0;  // of the view that the round began with
  bool again_ = true;              // a visit of this round asked for another one
  bool resting_ = false;
};

}  // namespace walrus::controller
