// The state of a node as its node loop knows it, and the JSON of METRICS (docs/reference/metrics.md): the documented
// Raft fields first, then the node's own, then the fields of the original Walrus under their original names. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "admin/mirror_status.h"
#include "admin/transactions.h"
#include "base/ids.h"
#include "health/facts.h"
#include "io/disk_class.h"
#include "metadata/state/access/quotas.h"
#include "metadata/state/nodes/health.h"
#include "metadata/state/view.h"
#include "raft/status.h"
#include "stats/backup.h"

namespace walrus::stats {

struct NodeMetrics {
  raft::Metrics raft;
  Uuid cluster_id;  ///< nil: not known yet
  std::string test_copy = {};
  std::uint64_t metadata_version = 0;
  std::uint32_t metadata_level = 0;  ///< of the cluster
  metadata::Usage metadata_usage = {};
  std::uint64_t metadata_budget = 0;
  NodeId metadata_budget_node = {};  ///< as metadata::node_with_lowest_budget()
  std::uint64_t deleted_groups = 0;  ///< inactive ones, for lack of space, since the start
  bool deletes_groups = false;       ///< one of them within the last day
  std::uint64_t topics = 0;
  std::uint64_t voters = 0;                      ///< members of the Raft group that vote
  std::vector<metadata::NodeInfo> members = {};  ///< of the Raft group
  metadata::SegmentsLed segments_led = {};
  metadata::PartitionHealth health = {};
  Problems problems = {};  ///< problems that only this node knows; `health` has the others
  struct Scrub {
    bool running = false;
    std::int64_t finished_ms = 0;  ///< since 1970; 0: never
    std::int64_t interval_seconds = 0;
    bool follows_damage = false;  ///< as in node::NodeScrub
  } scrub = {};
  std::optional<health::Tolerance> tolerance = {};  ///< nothing without a Raft leader, or with bad links
  admin::OpenTransactions transactions = {};
  std::uint64_t disk_size_bytes = 0;
  std::uint64_t disk_growth_bytes_per_day = 0;
  std::uint64_t disk_free_bytes = 0;
  std::optional<std::uint64_t> disk_free_inodes = {};  ///< nothing: the file system has no limit
  std::uint64_t disk_reserve_bytes = 0;
  std::int64_t clock_ms = 0;  ///< since 1970
  std::uint64_t connections = 0;
  std::uint32_t shards = 0;
  bool open_to_all = true;  ///< nobody has to log in
  bool has_users = false;
  std::vector<health::UnsafeSetting> unsafe_settings = {};
  std::uint64_t quarantine_bytes = 0;
  std::uint64_t unjoined_nodes = 0;  ///< of --join, just after this node has begun the cluster
  std::string foreign_node = {};     ///< the address of a node of another cluster that calls or is called
  std::uint64_t refused_tokens = 0;  ///< in a row, and lately
  std::uint64_t logins = 0;          ///< since the start
  std::uint64_t failed_logins = 0;   ///< since the start
  /// Since the start, by metadata::QuotaKind.
  std::array<std::uint64_t, metadata::kQuotaKeys.size()> quota_violations = {};
  std::int64_t certificate_expires = 0;  ///< of its chain, in seconds since 1970; 0: the node has none
  std::vector<health::CertificateExpiry> certificates = {};
  std::string oidc_error = {};  ///< why the identity provider's keys cannot be read
  bool io_uring = false;
  std::uint64_t lost_segments = 0;  ///< sealed segments of the cluster with no replica left
  struct Repair {
    std::uint64_t copies_made = 0;
    std::uint64_t copies_failed = 0;
    std::uint64_t copied_bytes = 0;
    std::uint64_t scrubbed_segments = 0;
    std::uint64_t scrubbed_bytes = 0;
    std::uint64_t damage_found = 0;
    std::uint64_t healed = 0;
    std::uint64_t without_space = 0;
  } repair = {};
  struct Cleaner {
    bool paused = false;
    std::uint64_t passes = 0;
    std::uint64_t failed_passes = 0;
    std::uint64_t input_bytes = 0;
    std::uint64_t output_bytes = 0;
    std::uint64_t removed_records = 0;
    std::uint64_t microseconds = 0;
  } cleaner = {};  ///< METRICS has only `paused`
  std::int64_t uptime_ms = 0;

  // Not in METRICS.
  std::int64_t started_ms = 0;  ///< since 1970
  struct Disk {
    std::string name;  ///< "data" or "wal"
    io::DiskFigures figures;
  };
  std::vector<Disk> disks = {};
  std::optional<std::uint64_t> wal_free_bytes = {};  ///< if the WALs have a volume of their own
  bool draining = false;
  bool is_detached = false;                   ///< also in METRICS
  std::vector<health::LinkFacts> links = {};  ///< also in METRICS
  std::optional<BackupFigures> backup = {};   ///< also in METRICS
  std::vector<admin::MirrorSummary> mirrors = {};
  health::MemoryFacts memory = {};  ///< also in METRICS

  /// Partitions that the metadata shows as unavailable, plus those that this node leads and finds unwritable.
  std::uint64_t partitions_unavailable() const { return health.unavailable + problems.count(ProblemKind::kUnwritable); }
};

/// Takes the names of partitions out of the problems, unless their topics may be seen.
void hide_topics(Problems& problems, const std::function<bool(std::string_view topic)>& may_see);

std::vector<metadata::NodeInfo> members_of(const metadata::View& view);

/// The metadata's budget, and what each table takes of it.
nlohmann::ordered_json metadata_json(const NodeMetrics& metrics);
nlohmann::ordered_json links_json(const std::vector<health::LinkFacts>& links);
std::string metrics_json(const NodeMetrics& metrics);

}  // namespace walrus::stats
