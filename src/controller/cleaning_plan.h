// Decides which partitions of compacted topics are cleaned, how far, and by which node (docs/internals/adr/0030). Pure.
//
// A pass is due when the dirty part exceeds the minimum dirty ratio, when it is older than the maximum lag, when
// tombstones have expired, or when the last pass ended early. The dirtiest partitions come first. Ages are counted by
// passed_time.h, so neither a wrong clock nor a wrong timestamp removes anything too early.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::controller {

struct DuePass {
  const metadata::PartitionInfo* partition;
  Offset dirty_end;
  Offset tombstones_before = {};
  double urgency = 0;  ///< the dirty ratio; above 1 when a time limit has passed
};

class CleaningPlanner {
 public:
  /// The references outlive the planner.
  CleaningPlanner(const metadata::View& view, const PassedTime& time) : view_(view), time_(time) {}

  /// Call once for each partition of the view.
  void add(const metadata::PartitionInfo& partition);
  /// Ends the passes of nodes that cannot go on, and begins the passes that are due, the most urgent first.
  std::vector<metadata::Command> take_commands();

 private:
  const metadata::View& view_;
  const PassedTime& time_;
  std::map<NodeId, std::size_t> assigned_;  // the number of passes on each node
  std::vector<DuePass> due_;
  std::vector<metadata::Command> commands_;
};

}  // namespace walrus::controller
