// What the parts of this module share on one loop (docs/internals/paths/backup.md).
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "io/running_clock.h"
#include "metadata/await_barrier.h"
#include "metadata/await_proposal.h"
#include "metadata/metadata_client.h"
#include "metadata/state/backup/backup.h"
#include "object_store/bucket.h"
#include "storage/segment.h"

namespace walrus::backup {

struct Options {
  NodeId self;
  std::string location;
  io::Duration interval;
  io::Duration keep;
  std::uint64_t bytes_per_second = 0;  ///< the limit on one shard's uploads; 0: none
  std::size_t cache_bytes = 0;         ///< the size of one shard's download cache
  std::int64_t directory_born_ns = 0;  ///< the birth time of the node's directory; 0: not known
  bool only_reads = false;             ///< the node is a test copy, and tells the cluster that it has no bucket
  std::size_t max_uploads = SIZE_MAX;  ///< of one shard at a time
  io::Duration scrub_interval = {};    ///< 0: the bucket is scrubbed only on request
};

/// The counters of one node. Any thread.
struct BucketCounters {
  std::atomic<std::uint64_t> uploaded_bytes = 0;
  std::atomic<std::uint64_t> downloaded_bytes = 0;
  std::atomic<std::uint64_t> deleted_objects = 0;
  std::atomic<std::uint64_t> failures = 0;
  std::atomic<std::uint64_t> damaged_uploads = 0;
  std::atomic<std::uint64_t> cache_bytes = 0;
};

/// The objects that a Context refers to outlive its users.
struct Context {
  io::Loop& loop;
  metadata::MetadataClient& metadata;
  object_store::Bucket& bucket;
  BucketCounters& counters;
  Options options;
  /// Afterwards this node would notice the loss of anything that it has made durable so far. Only for checkpoints.
  std::function<io::Flow<>()> flush_witnesses = {};
  /// At least one batch with the record at this offset, from a node that holds the segment. Only for repairs.
  std::function<void(storage::SegmentKey, Offset from, storage::BatchesDone)> read_records = {};
  /// For the age of checkpoints and of deleted partitions. NodeBackup starts it.
  std::shared_ptr<io::RunningClock> clock = std::make_shared<io::RunningClock>(loop);

  /// Gives the command's Raft index.
  io::Flow<Result<metadata::Version>> propose(metadata::ChangeBackup change) const {
    metadata::Command command;
    *command.mutable_change_backup() = std::move(change);
    return metadata::await_proposal(metadata, std::move(command));
  }
  /// Afterwards the view has all that was committed before the call.
  io::Flow<Status> barrier() const { return metadata::await_barrier(metadata); }
};

/// Gets the outcome of each attempt at one kind of work, for `status`.
using ReportOutcome = std::function<void(const Status&)>;

/// Gets the segment and the offset of a read from the bucket that has failed.
using ReportFailedRead = std::function<void(storage::SegmentKey, Offset)>;

inline std::vector<metadata::PartitionPtr> all_partitions(const metadata::View& view) {
  std::vector<metadata::PartitionPtr> partitions;
  for (const auto& [name, partition] : view.partitions()) partitions.push_back(partition);
  return partitions;
}

}  // namespace walrus::backup
