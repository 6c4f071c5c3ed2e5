#include "server/node_bucket.h"

#include <sys/stat.h>

#include <fcntl.h>

#include "io/posix_disk.h"

namespace walrus::server {
namespace {

/// A rename keeps it, and no program that copies files can. 0 if the file system has none.
std::int64_t birth_time_ns(const std::string& path) {
  struct statx status{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &status) != 0 || (status.stx_mask & STATX_BTIME) == 0) return 0;
  return status.stx_btime.tv_sec * 1'000'000'000 + status.stx_btime.tv_nsec;
}

}  // namespace

NodeBucket::NodeBucket(const Config& config, std::unique_ptr<object_store::Backend> backend, io::Loop& loop,
                       metadata::MetadataService& metadata)
    : options_{.self = config.node_id,
               .location = config.bucket.location,
               .interval = config.backup_interval,
               .keep = config.bucket_keep,
               .bytes_per_second = (config.bucket_bytes_per_second + config.shards - 1) / config.shards,
               .cache_bytes = config.bucket_cache_bytes,
               .directory_born_ns = birth_time_ns(config.node_directory())},
      loop_(loop),
      threads_(std::move(backend)),
      metadata_(metadata.client_for(loop)),
      backup_({loop, *metadata_, threads_.bucket_for(loop), counters_, options_}) {}

std::unique_ptr<backup::ShardBackup> NodeBucket::open_shard(std::uint32_t number, io::Loop& loop,
                                                            metadata::MetadataClient& metadata,
                                                            backup::ShardParts parts) {
  return std::make_unique<backup::ShardBackup>(
      backup::Context{loop, metadata, threads_.bucket_for(loop), counters_, options_}, std::move(parts),
      backup_.reporter_for(number));
}

void NodeBucket::restore(backup::TopicRestore request, backup::NodeBackup::TextDone done) {
  loop_.post([this, request = std::move(request), done = std::move(done)]() mutable {
    backup_.restore(std::move(request), std::move(done));
  });
}

void NodeBucket::checkpoint(io::Duration timeout, backup::NodeBackup::TextDone done) {
  loop_.post([this, timeout, done = std::move(done)]() mutable { backup_.checkpoint(timeout, std::move(done)); });
}

std::uint64_t excess_bytes(io::Disk& disk, const Config& config) {
  const auto space = disk.space(config.node_directory()).value_or(io::DiskSpace());
  const std::uint64_t wanted_free = space.size_bytes / 100 * (100 - config.evict_above_percent);
  return wanted_free - std::min(wanted_free, space.free_bytes);
}

std::optional<stats::BackupFigures> with_counters(std::optional<stats::BackupFigures> figures,
                                                  const NodeBucket* bucket) {
  if (!figures || bucket == nullptr) return figures;
  figures->uploaded_bytes = bucket->counters().uploaded_bytes;
  figures->downloaded_bytes = bucket->counters().downloaded_bytes;
  figures->deleted_objects = bucket->counters().deleted_objects;
  figures->failures = bucket->counters().failures;
  figures->cache_bytes = bucket->counters().cache_bytes;
  return figures;
}

}  // namespace walrus::server
