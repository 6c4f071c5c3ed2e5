// Turns the counters of the disks' schedulers into rates. Pure; one thread.
#pragma once

#include <vector>

#include "stats.pb.h"
#include "stats/node_metrics.h"

namespace walrus::stats {

class DiskUses {
 public:
  /// `seconds` have passed since the last tick.
  void tick(const std::vector<NodeMetrics::Disk>& disks, double seconds);
  /// Between the last two ticks. Of the WAL's own volume only the classes that have ever used it are listed.
  const std::vector<DiskUse>& rates() const { return rates_; }

 private:
  std::vector<NodeMetrics::Disk> before_;
  std::vector<DiskUse> rates_;
};

}  // namespace walrus::stats
