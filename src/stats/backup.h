// The state of the backup, for METRICS, /metrics and the console. Pure.
#pragma once

#include <nlohmann/json.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "metadata/state/nodes/health.h"

namespace walrus::stats {

struct BackupFigures {
  // Figures of the cluster.
  std::string location;
  std::uint64_t timeline = 0;
  bool drill = false;
  std::int64_t recovery_point_ms = 0;  ///< since 1970; 0: no complete checkpoint yet
  std::uint64_t backlog_bytes = 0;
  std::uint64_t remote_bytes = 0;
  std::string error;
  bool buckets_differ = false;  ///< the error is that the nodes' --bucket settings differ
  std::int64_t fork_ms = 0;     ///< when the cluster left a timeline that is still in the bucket; 0: it has not
  bool held = false;
  bool late = false;  ///< the recovery point is missing, or older than a checkpoint can take
  std::uint64_t successors = 0;
  std::vector<std::string> notices;
  std::vector<std::string> problems;  ///< problems besides `error`; empty if all is well
  bool lacks_records = false;         ///< records that only the bucket had cannot be read there
  struct Scrub {
    bool running = false;
    std::int64_t finished_ms = 0;
    std::uint64_t damaged_uploads = 0;  ///< found by the latest round
  };
  std::optional<Scrub> scrub;  ///< nothing at a metadata level without it
  // Figures of this node.
  std::uint64_t uploaded_bytes = 0;
  std::uint64_t downloaded_bytes = 0;
  std::uint64_t deleted_objects = 0;
  std::uint64_t failures = 0;
  std::uint64_t damaged_uploads = 0;
  std::uint64_t cache_bytes = 0;
};

/// Fills in the cluster's figures only. Returns nothing if the cluster neither has a bucket nor needs one. `interval`
/// is the time between checkpoints.
std::optional<BackupFigures> backup_figures(const metadata::View& view, const metadata::PartitionHealth& health,
                                            std::int64_t now_ms, std::chrono::milliseconds interval);

nlohmann::ordered_json backup_json(const BackupFigures& figures);

}  // namespace walrus::stats
