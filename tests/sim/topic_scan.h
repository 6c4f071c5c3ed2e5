// Reads a partition of a simulated cluster from its start to its end. Both ways let the world run.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

struct TopicScan {
  struct Record {
    std::optional<std::string> key;
    std::optional<std::string> value;
    std::int64_t timestamp_ms = 0;
    friend bool operator==(const Record&, const Record&) = default;
  };
  using Records = std::map<Offset, Record>;

  Records records = {};
  Offset end = {};

  /// The next batch that was read. kGap if it begins after `end`.
  Status take(const SharedBytes& batch);
};

/// The committed records, through any node, as a client gets them. It waits for open transactions, and retries errors,
/// up to `limit`.
Result<TopicScan> scan_topic(SimCluster& cluster, const std::string& partition,
                             io::Duration limit = std::chrono::minutes(2));
/// Appends the values to `log`, which has the trimmed values already. They are read from each replica, and the replicas
/// must be equal; evicted segments are read from the bucket. REQUIRES: all nodes are up.
Result<std::vector<std::string>> read_replicas(SimCluster& cluster, const std::string& name,
                                               std::vector<std::string> log);

}  // namespace walrus::sim
