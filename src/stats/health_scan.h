// Counts the partitions that are unavailable or under-replicated, when somebody asks. That reads every segment of the
// cluster, so the result is cached for twenty times as long as the scan took, up to 4 s. Loop thread only.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "health/facts.h"
#include "io/flow.h"
#include "metadata/state/nodes/health.h"

namespace walrus::stats {

class HealthScan {
 public:
  using Done = std::move_only_function<void(metadata::PartitionHealth)>;

  /// `self` as in metadata::PartitionHealth.
  explicit HealthScan(io::Loop& loop, NodeId self = {}) : loop_(loop), health_{.self = self} {}

  /// `done` may run within the call. For `unreachable` see metadata::PartitionHealth::add().
  void get(metadata::ViewPtr view, std::set<NodeId> unreachable, Done done);
  /// As of the last complete scan.
  const health::Tolerance& tolerance() const { return tolerance_; }

 private:
  io::Flow<> scan(metadata::ViewPtr view);

  io::Loop& loop_;
  metadata::Version version_ = 0;  // of the last scan
  std::set<NodeId> unreachable_;   // as of the last scan
  metadata::PartitionHealth health_;
  health::Tolerance tolerance_;
  io::TimePoint next_scan_{};
  std::vector<Done> waiting_;  // for the scan in progress
  io::RunningFlow scan_;
};

}  // namespace walrus::stats
