#include "server/node_options.h"

#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>

#include "server/process_limits.h"
#include "server/wal_directory.h"
#include "stats/process.h"
#include "storage/shard_store.h"

namespace walrus::server {
namespace {

/// A rename keeps a file's birth time, but no program that copies files can. 0 if the file system records none.
std::int64_t birth_time_ns(const std::string& path) {
  struct statx status{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &status) != 0 || (status.stx_mask & STATX_BTIME) == 0) return 0;
  return status.stx_btime.tv_sec * 1'000'000'000 + status.stx_btime.tv_nsec;
}

}  // namespace

node::Options node_options(const Config& config, io::Disk& disk, const Uuid& disk_id,
                           const std::vector<KafkaListener>& listeners) {
  return {.directory = config.node_directory(),
          .wal_volume = wal_volume(config),
          .shards = config.shards,
          .leader = {.self = config.node_id,
                     .disk_id = disk_id,
                     .replication_factor = config.replication_factor,
                     .partitions = config.default_partitions,
                     .retention_ms = config.default_retention_ms,
                     .retention_bytes = config.default_retention_bytes,
                     .max_message_bytes = config.kafka_max_message_bytes,
                     .segment_entries = config.max_segment_entries,
                     .fsync = config.fsync,
                     .monitor_interval = config.monitor_interval,
                     .restart_grace = config.repair_grace,
                     .producer_life = config.producer_life,
                     .memory = config.memory},
          .engine = {.wal_max_queued_bytes = config.memory.wal_queue,
                     .wal_erase_delay = limits::kWalEraseDelay,
                     .max_unwritten_bytes = std::min(config.memory.unwritten / 3, limits::kMaxUnwrittenBytes),
                     .max_unwritten_stalled_bytes = config.memory.unwritten,
                     .max_read_buffer_bytes = config.memory.disk_reads,
                     .read_ahead_bytes = config.memory.read_ahead,
                     .max_index_bytes = config.memory.indexes,
                     .max_segment_files = storage::share_of_open_files(disk, config.shards)},
          .kafka = {.address = listeners.empty() ? "" : listeners.front().advertised,
                    .listeners = named_addresses(listeners),
                    .creates_topics = config.kafka_creates_topics,
                    .placeholder_replicas = config.kafka_placeholder_replicas,
                    .rack = config.rack,
                    .max_transaction_timeout_ms = config.max_transaction_timeout_ms,
                    .initial_rebalance_delay = config.initial_rebalance_delay,
                    .retention_times = config.retention_times},
          .disk_reserve_bytes = config.disk_reserve_bytes,
          .disk = {config.disk_bytes_per_second, config.disk_operations_per_second},
          .restart_wait = config.restart_wait,
          .scrub_interval = config.scrub_interval,
          .cleaner_map_bytes = config.cleaner_map_bytes,
          .evict_above_percent = config.evict_above_percent,
          .processors = {stats::processor_time, own_processor_grant()}};
}

metadata::MetadataServiceOptions metadata_options(const Config& config, const std::string& peer_address,
                                                  const std::string& client_address,
                                                  const std::vector<KafkaListener>& listeners) {
  return {.peer_address = peer_address,
          .client_address = client_address,
          .kafka_address = listeners.empty() ? "" : listeners.front().advertised,
          .listeners = named_addresses(listeners),
          .rack = config.rack,
          .join = config.join,
          .election_timeout = config.election_timeout,
          .heartbeat = config.election_timeout / 10,
          .known_level = config.max_metadata_level,
          .metadata_bytes = config.metadata_bytes};
}

net::PeerIdentity peer_identity(const Config& config, const Identity& identity, const Uuid& boot_id,
                                const std::string& address, const std::string& test_copy) {
  return {.cluster_id = identity.cluster_id,
          .node_id = config.node_id,
          .disk_id = identity.disk_id,
          .boot_id = boot_id,
          .peer_address = address,
          .metadata_level = config.max_metadata_level,
          .test_copy = test_copy};
}

backup::Options backup_options(const Config& config, bool is_test_copy) {
  return {.self = config.node_id,
          .location = config.bucket.location,
          .interval = config.backup_interval,
          .keep = config.bucket_keep,
          .bytes_per_second = (config.bucket_bytes_per_second + config.shards - 1) / config.shards,
          .cache_bytes = config.bucket_cache_bytes,
          .directory_born_ns = birth_time_ns(config.node_directory()),
          .only_reads = is_test_copy,
          .max_uploads = max_uploads(config.memory),
          .scrub_interval = config.scrub_interval};
}

}  // namespace walrus::server
