// Reads the committed records of a partition from its start to its end, through any node, as a client does.
#pragma once

#include <map>
#include <optional>
#include <string>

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

/// Lets the world run. It waits for open transactions, and retries errors, for two minutes.
Result<TopicScan> scan_topic(SimCluster& cluster, const std::string& partition);

}  // namespace walrus::sim
