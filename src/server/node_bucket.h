// The bucket of a node that has one: its threads, and the work on the admin loop. Built before the loops run, and
// destroyed after they have stopped.
#pragma once

#include <memory>

#include "backup/service/node_backup.h"
#include "backup/service/shard_backup.h"
#include "metadata/service/metadata_service.h"
#include "object_store/threads.h"
#include "server/config.h"
#include "stats/backup.h"

namespace walrus::server {

class NodeBucket {
 public:
  NodeBucket(const Config& config, std::unique_ptr<object_store::Backend> backend, io::Loop& loop,
             metadata::MetadataService& metadata);

  std::unique_ptr<backup::ShardBackup> open_shard(std::uint32_t number, io::Loop& loop,
                                                  metadata::MetadataClient& metadata, backup::ShardParts parts);
  /// Any thread; `done` runs on the admin loop.
  void restore(backup::TopicRestore request, backup::NodeBackup::TextDone done);
  void checkpoint(io::Duration timeout, backup::NodeBackup::TextDone done);
  const backup::BucketCounters& counters() const { return counters_; }

 private:
  const backup::Options options_;
  io::Loop& loop_;
  backup::BucketCounters counters_;
  object_store::BucketThreads threads_;
  const std::unique_ptr<metadata::MetadataClient> metadata_;
  backup::NodeBackup backup_;
};

/// By how much the node's disk is fuller than --evict-above-percent.
std::uint64_t excess_bytes(io::Disk& disk, const Config& config);

/// Adds those of the node; `bucket` may be null.
std::optional<stats::BackupFigures> with_counters(std::optional<stats::BackupFigures> figures,
                                                  const NodeBucket* bucket);

}  // namespace walrus::server
