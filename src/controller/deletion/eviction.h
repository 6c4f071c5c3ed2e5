// Decides which segments leave the nodes because the bucket has them: only those of topics that ask for tiering. Pure.
//
// No write should wait for the bucket, so what a new leader reads before it accepts writes stays on the nodes: the
// segments of unfinished transactions, and the producer window for as long as producers retry.
#pragma once

#include <map>
#include <vector>

#include "controller/deletion/passed_time.h"
#include "metadata/state/view.h"

namespace walrus::controller {

struct Evictable {
  PartitionId partition;
  const metadata::SegmentInfo* segment;
  std::uint64_t age_ms;
  std::uint64_t later_bytes;
};

class EvictionPlanner {
 public:
  struct Goals {
    bool local_retention = false;  ///< whether to enforce the topics' local retention, on all nodes
    NodeId node = {};
    std::uint64_t excess_bytes = 0;  ///< bytes that should leave the disk of `node`, the oldest segments first
  };
  /// The references outlive the planner.
  EvictionPlanner(const metadata::View& view, const PassedTime& time, Goals goals)
      : view_(view), time_(time), goals_(goals) {}

  /// Call once for each partition of the view.
  void add(const metadata::PartitionInfo& partition);
  /// The segments point into the view.
  std::vector<Evictable> chosen() const;

 private:
  const metadata::View& view_;
  const PassedTime& time_;
  const Goals goals_;
  std::vector<Evictable> due_;
  std::multimap<Epoch, Evictable> oldest_;  // the oldest evictable segments on goals_.node
};

}  // namespace walrus::controller
