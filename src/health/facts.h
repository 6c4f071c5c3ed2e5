// What one node knows of itself and of its cluster, as far as health depends on it. Every caller of judge() reads the
// facts from the JSON of METRICS, so all of them see the same. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/link_state.h"
#include "base/problems.h"

namespace walrus::health {

inline constexpr std::int64_t kCertificateWarningDays = 30;

struct CertificateExpiry {
  std::string name;          ///< the common name of a CA; empty for the node's own certificate
  std::string flag;          ///< the flag that names its file
  std::int64_t expires = 0;  ///< seconds since 1970
  bool needed = true;        ///< false: connections may have no use for it, as with a CA that was replaced
};

/// How much more may fail before Raft or any partition stops.
struct Tolerance {
  std::uint64_t nodes = 0;
  std::uint64_t voters = 0;                   ///< the same for Raft alone
  std::uint64_t partitions_at_risk = 0;       ///< those that tolerate no failure
  std::vector<std::string> racks = {};        ///< any one of these may fail
  std::vector<std::string> vital_racks = {};  ///< the other racks
  std::vector<std::uint64_t> too_large = {};  ///< nodes for whose replicas the others may lack the space
};

/// A problem as a node has reported it.
struct ReportedProblem {
  std::string kind;  ///< may be one that only a later version knows
  Problem problem;
};

/// A setting that works, but protects less than it seems to.
struct UnsafeSetting {
  std::string cause;   ///< begins in lower case
  std::string advice;  ///< whole sentences
};

/// A node's link to another node.
struct LinkFacts {
  NodeId peer;
  LinkState state = LinkState::kUp;
  std::string cause = {};     ///< why there is no connection
  std::int64_t since_ms = 0;  ///< how long it has worked, or has not
  std::int64_t round_trip_us = 0;
  std::uint64_t failures = 0;        ///< since the start
  std::uint64_t corrupt_frames = 0;  ///< from the peer, since the start
  std::int64_t corrupt_ms_ago = 0;   ///< the last of them
};

struct MemoryFacts {
  struct Pool {
    std::string name;
    std::uint64_t used_bytes = 0;
    std::uint64_t limit_bytes = 0;
  };

  std::uint64_t limit_bytes = 0;  ///< --memory-bytes; 0: not reported
  std::uint64_t min_bytes = 0;
  std::uint64_t used_bytes = 0;  ///< private resident memory, and the kernel's buffers for clients
  std::uint64_t heap_bytes = 0;
  std::uint64_t unaccounted_bytes = 0;  ///< of the heap
  std::vector<Pool> pools = {};
};

struct ClusterFacts {
  struct Member {
    NodeId id;
    bool up = true;
    bool voter = true;
    bool draining = false;
    std::string degraded = {};  ///< the reason
    std::string rack = {};
    bool leads = false;
  };
  struct Backup {
    std::string error = {};
    bool buckets_differ = false;  ///< that is the only error
    bool has_checkpoint = false;
    std::uint64_t remote_bytes = 0;
    std::vector<std::string> problems = {};
    std::vector<std::string> notices = {};
  };

  std::uint64_t metadata_version = 0;  ///< 0: the metadata has not reached the node
  std::uint64_t level = 0;
  std::vector<Member> members = {};
  std::vector<ReportedProblem> problems = {};
  std::uint64_t under_replicated = 0;
  std::uint64_t lost_segments = 0;
  std::uint64_t metadata_percent = 0;  ///< of its budget
  std::string largest_table = {};
  std::uint64_t budget_node = 0;  ///< whose budget for metadata is lower than that of others; 0: all are the same
  std::int64_t oldest_transaction_ms = 0;
  Backup backup = {};
  std::vector<std::string> mirror_problems = {};
  std::optional<Tolerance> tolerance = {};  ///< nothing: the node does not know it
};

/// What an older version does not report keeps its default, which causes no finding.
struct NodeFacts {
  NodeId id;
  std::string version = {};
  std::uint64_t known_level = 0;
  std::string cluster_id = {};
  std::string test_copy = {};
  bool has_joined = true;
  bool has_leader = true;
  bool is_detached = false;
  std::uint64_t unjoined_nodes = 0;
  std::string foreign_node = {};
  std::vector<LinkFacts> links = {};
  std::int64_t clock_ms = 0;  ///< since 1970
  std::int64_t uptime_ms = 0;
  std::vector<ReportedProblem> problems = {};
  struct Disk {
    std::uint64_t size_bytes = 0;
    std::uint64_t free_bytes = 0;
    std::uint64_t reserve_bytes = 0;
    std::uint64_t growth_bytes_per_day = 0;
    std::uint64_t quarantine_bytes = 0;
    std::optional<std::uint64_t> free_inodes = {};
  } disk = {};
  struct Scrub {
    std::int64_t finished_ms = 0;  ///< since 1970; 0: never
    std::int64_t interval_seconds = 0;
    bool follows_damage = false;
  } scrub = {};
  std::uint64_t copies_without_space = 0;
  bool cleaner_paused = false;
  bool deletes_inactive_groups = false;  ///< within the last day
  std::vector<CertificateExpiry> certificates = {};
  std::string oidc_error = {};
  std::uint64_t refused_tokens = 0;
  bool open_despite_users = false;
  std::vector<UnsafeSetting> unsafe_settings = {};
  MemoryFacts memory = {};
  ClusterFacts cluster = {};
};

/// Nothing if the text is no JSON object. Safe with any bytes.
std::optional<NodeFacts> parse_facts(std::string_view text);

}  // namespace walrus::health
