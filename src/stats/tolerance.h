// Counts how many more nodes, and which racks, may fail before Raft or any partition stops. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "health/facts.h"
#include "metadata/state/nodes/disk_space.h"
#include "metadata/state/view.h"

namespace walrus::stats {

class ToleranceCount {
 public:
  /// `view` outlives the object.
  explicit ToleranceCount(const metadata::View& view);

  void add(const metadata::PartitionInfo& partition);
  health::Tolerance result() const;

 private:
  /// Notes that `needed` of these working nodes must stay. Returns how many may fail.
  std::uint64_t require(const std::vector<const metadata::NodeInfo*>& nodes, std::size_t needed);

  const metadata::View& view_;
  metadata::MoveEstimate estimate_{view_};
  health::Tolerance tolerance_;
  std::map<std::string, bool> is_vital_;  // for each rack; empty if no node has one
};

}  // namespace walrus::stats
