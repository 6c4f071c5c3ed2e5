// The settings of walrusd: flags, environment, an optional file, defaults, in this order of precedence. Every setting
// has all three forms: `--max-frame-bytes` is WALRUS_MAX_FRAME_BYTES in the environment and `max-frame-bytes = …` in
// the file (the few exceptions are older names; see docs/reference/configuration.md).
//
// Failure: kInvalidArgument, with the flag, variable or line of the file that is wrong and what it should be.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/memory_pools.h"
#include "base/result.h"
#include "base/sync_policy.h"
#include "http/api_mode.h"
#include "metadata/retention_times.h"
#include "metadata/state/feature_level.h"
#include "object_store/open.h"
#include "oidc/settings.h"
#include "schema_registry/registry.h"

namespace walrus::server {

/// This variable contains a password, so it is not a regular setting: it has no flag, and is never printed.
inline constexpr const char* kAdminUserVariable = "WALRUS_ADMIN_USER";
/// Nor is this one.
inline constexpr const char* kJoinTokenVariable = "WALRUS_JOIN_TOKEN";

enum class TlsClients : std::uint8_t {
  kOptional,  ///< clients without TLS are served, too
  kRequired,
  kCertificate,  ///< TLS with a client certificate
};

/// A setting as it was given.
struct Origin {
  std::string name;
  std::string value;
  std::string source;  ///< a flag, a variable, a line of the file, or "default"
};

/// Values by the name of a listener, in the order in which they were given.
using ByListener = std::vector<std::pair<std::string, std::string>>;

/// The options of --restore-from. They are only flags, so that no file or variable restores a wiped node by mistake.
struct RestoreFlags {
  bool again = false;
  std::int64_t at_ms = INT64_MAX;
  std::uint64_t timeline = 0;
  bool drill = false;
  bool names_checkpoint = false;  ///< `at_ms` was written as the name of a checkpoint
};

struct Config {
  NodeId node_id{1};
  std::string data_dir = "./data";
  std::string wal_dir;  ///< empty: the write-ahead logs are in the data directory
  std::string raft_host = "127.0.0.1";
  std::uint16_t raft_port = 6000;         ///< 0: chosen by the system
  std::string raft_advertise_host;        ///< empty: raft_host
  std::uint16_t raft_advertise_port = 0;  ///< 0: the port that the node listens on
  std::string client_host = "127.0.0.1";
  std::string client_listen_host;     ///< empty: client_host
  std::string client_advertise_host;  ///< empty: client_host
  std::uint16_t client_port = 8080;   ///< 0: chosen by the system
  std::vector<std::string> join;      ///< internal addresses of members, --join and --initial-peer together
  std::string log_file;
  log::Level log_level = log::Level::kInfo;
  std::uint64_t memory_bytes = 0;         ///< 0 only before read_config()
  MemoryAmounts memory = kLargestMemory;  ///< the limits that follow from it (sized_settings.h)
  std::uint32_t shards = 0;               ///< 0 only before read_config(): cores, at most limits::kMaxShards
  std::size_t max_frame_bytes = limits::kMaxFrameBytes;
  std::size_t max_connections = limits::kMaxConnections;
  std::uint64_t client_bytes_per_second = 0;  ///< of one connection; 0: no limit
  std::uint32_t replication_factor = limits::kReplicas;
  std::uint32_t default_partitions = 1;
  std::uint64_t default_retention_ms = 0;     ///< 0: forever
  std::uint64_t default_retention_bytes = 0;  ///< 0: no limit
  std::string rack;
  std::string test_copy;
  std::uint64_t max_segment_entries = limits::kMaxSegmentEntries;
  std::chrono::milliseconds monitor_interval = limits::kMonitorInterval;
  std::chrono::milliseconds election_timeout{300};
  std::chrono::seconds repair_grace = limits::kRepairGrace;
  std::chrono::seconds restart_wait = limits::kRestartWait;
  std::chrono::seconds scrub_interval = limits::kScrubInterval;
  std::uint64_t disk_reserve_bytes = 0;          ///< 0: a share of the volume
  std::uint64_t disk_bytes_per_second = 0;       ///< 0: not stated
  std::uint64_t disk_operations_per_second = 0;  ///< 0: not stated
  std::uint64_t metadata_bytes = limits::kMetadataBytes;
  metadata::RetentionTimes retention_times;
  std::chrono::milliseconds producer_life = limits::kKafkaProducerLife;
  std::uint32_t max_metadata_level = metadata::kKnownLevel;
  bool cleaner_paused = false;
  std::size_t cleaner_map_bytes = limits::kKeyMapBytes;
  SyncPolicy fsync;  ///< the default for topics
  bool use_io_uring = true;
  bool bare_json = false;  ///< STATE and METRICS without "OK " in front
  std::string admin_host = "127.0.0.1";
  std::uint16_t admin_port = 0;  ///< 0: none
  http::ApiMode http_api = http::ApiMode::kAuto;
  std::vector<std::string> http_names;
  std::string cluster_name;  ///< empty: the beginning of its id
  schema_registry::Settings schema_registry;
  std::size_t metrics_topics = limits::kMetricsTopics;
  std::string kafka_host = "127.0.0.1";
  std::uint16_t kafka_port = 0;  ///< 0: none
  std::string kafka_advertise;   ///< host or host:port; empty: kafka_host
  ByListener kafka_listeners;    ///< host:port; see kafka_listeners.h
  ByListener kafka_advertised;   ///< host:port; see kafka_listeners.h
  ByListener kafka_protocols;
  std::uint32_t kafka_max_message_bytes = limits::kMessageBytes;
  std::uint32_t max_transaction_timeout_ms = limits::kMaxTransactionTimeout.count();
  std::chrono::milliseconds initial_rebalance_delay = limits::kInitialRebalanceDelay;
  bool kafka_creates_topics = true;  ///< auto.create.topics.enable
  bool kafka_placeholder_replicas = false;
  std::string tls_certificate;  ///< empty: no TLS
  std::string tls_key;          ///< empty: in the file of the certificate
  std::string tls_ca;           ///< the CA of the nodes' certificates
  std::string tls_client_ca;    ///< the CA of clients' certificates; empty: none are requested
  TlsClients tls_clients = TlsClients::kRequired;
  bool tls_nodes_optional = false;
  std::string admin_user_file;
  std::string admin_user;  ///< NAME:PASSWORD, from kAdminUserVariable
  bool reset_admin = false;
  std::string join_token_file;
  std::optional<std::string> join_token;  ///< from kJoinTokenVariable
  bool start_empty = false;
  /// As in metadata::JoinHooks. It is no setting: main() sets it.
  std::function<std::optional<std::string>()> founding_obstacle;
  bool require_login = false;
  bool allow_plain_without_tls = false;
  std::string audit_file;
  std::string mirror_credentials_dir;
  oidc::Settings oidc;
  std::vector<oidc::Settings> oidc_providers;  ///< of --oidc-providers-file
  object_store::Settings bucket;
  std::chrono::seconds backup_interval{300};
  std::chrono::seconds bucket_keep = std::chrono::hours(72);
  std::uint64_t bucket_bytes_per_second = 128 * limits::kMiB;
  std::size_t bucket_cache_bytes = kLargestMemory.bucket_cache;
  std::uint64_t evict_above_percent = 85;
  std::optional<RestoreFlags> restore;
  bool force_new_cluster = false;  ///< only a flag, so that no file or variable repeats it at each start
  bool check_only = false;
  bool temporary_data = false;        ///< --dev without a data directory: main() makes one, and removes it
  std::vector<Origin> origins;        ///< of every setting, in the order of their table
  std::vector<std::string> warnings;  ///< logged once logging is configured

  /// <data_dir>/node_<id>
  std::string node_directory() const;
  const std::string& listening_client_host() const {
    return client_listen_host.empty() ? client_host : client_listen_host;
  }
  /// What `node list` and `status` show, and connect to.
  const std::string& advertised_client_host() const;
  /// The advertised host:port of --kafka-port, unless --kafka-advertise gives it as NAME://HOST:PORT.
  std::string advertised_kafka_address() const;
  /// How other nodes reach this one, when it listens on `port`.
  std::string peer_address(std::uint16_t port) const;
  const std::string& advertised_host() const { return raft_advertise_host.empty() ? raft_host : raft_advertise_host; }
};

/// The output of --help and the like: print `text` on stdout and exit with 0.
struct Information {
  std::string text;
};

using Environment = std::function<std::optional<std::string>(const std::string& name)>;
Environment process_environment();
/// Strips the quotes and line ends that some readers of environment files, unlike a shell, leave in the value.
std::string unquoted(const std::string& text);

/// `arguments` without the program's name.
Result<std::variant<Config, Information>> read_config(const std::vector<std::string>& arguments,
                                                      const Environment& environment);

/// For --check-config: a line for each setting, with its value and its source.
std::string describe_origins(const Config& config);

}  // namespace walrus::server
