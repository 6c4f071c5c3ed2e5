// The settings of the engine. Every default is a limit of base/. Tests use small files, to get from one file to
// the next quickly.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/error.h"
#include "base/histogram.h"
#include "base/limits.h"
#include "base/memory_pools.h"
#include "base/sync_policy.h"
#include "storage/segment.h"

namespace walrus::io {
class DiskScheduler;
}

namespace walrus::storage {

/// Which synced WAL writes run directly on the event loop's thread. That saves two thread switches. But the loop waits
/// for the disk, and nothing else happens on it meanwhile, not even its timers.
enum class LoopWrites : std::uint8_t {
  kNone,   ///< for nodes: while the disk hangs the loop can still start a failover
  kLone,   ///< writes of one record, when no other entry waits
  kSmall,  ///< all small writes: for callers that are threads and wait themselves
};

class Volume;

struct EngineOptions {
  SyncPolicy sync;                                       ///< of the WAL, and of each segment without its own policy
  std::uint64_t wal_file_bytes = limits::kWalFileBytes;  ///< a multiple of limits::kDirectAlignment
  std::size_t wal_writes_in_flight = limits::kWalWritesInFlight;
  std::size_t wal_small_write = limits::kWalSmallWrite;  ///< bytes; see limits.h
  std::size_t wal_max_write_bytes = limits::kWalMaxWriteBytes;
  std::size_t wal_max_queued_bytes = kLargestMemory.wal_queue;  ///< at this bound producers wait
  std::size_t wal_bypass_bytes = limits::kWalBypassBytes;       ///< after ShardStore::enable_wal_bypass()
  std::size_t saturated_bypass_bytes = limits::kSaturatedBypassBytes;
  std::size_t wal_spare_files = limits::kWalSpareFiles;
  std::chrono::seconds wal_quiet_delay = limits::kWalQuietDelay;
  /// See wal_eraser.h. 0: deleted records stay until they are overwritten.
  std::chrono::milliseconds wal_erase_delay = {};
  std::uint64_t wal_kept_bytes = 16 * limits::kDirectAlignment;  ///< WAL space reserved for Segment::set_vital()
  LoopWrites loop_writes = LoopWrites::kNone;
  bool fenced = true;  ///< leaders fence segments; otherwise lost promises do not matter
  /// After a loss of promises or of WAL groups: whether the segment was opened later, and so has lost nothing.
  std::function<bool(SegmentKey)> is_newer_than_loss = [](SegmentKey) { return false; };
  /// Whether the segment's end is recorded elsewhere, so that the replica is checked against that record.
  std::function<bool(SegmentKey)> has_recorded_end = [](SegmentKey) { return false; };
  std::size_t segment_write_bytes = limits::kSegmentWriteBytes;
  /// Without readers, the whole blocks of a write of this size bypass the page cache. SIZE_MAX: none do.
  std::size_t segment_direct_bytes = 64 * limits::kKiB;
  std::size_t segment_worth_sync_bytes = limits::kSegmentWorthSyncBytes;
  std::size_t max_unwritten_bytes = limits::kMaxUnwrittenBytes;
  std::size_t max_unwritten_stalled_bytes = kLargestMemory.unwritten;  ///< replaces it when the disk is slow
  std::size_t max_read_buffer_bytes = kLargestMemory.disk_reads;
  std::size_t read_ahead_bytes = 0;  ///< in flight; 0: the kernel is asked to read ahead, as in an embedded store
  std::size_t index_interval_bytes = limits::kIndexIntervalBytes;
  std::size_t max_index_bytes = kLargestMemory.indexes;  ///< in memory
  std::size_t min_synced_together = limits::kMinSyncedTogether;
  std::size_t open_segment_files = limits::kOpenSegmentFiles;
  /// About how many segment files may be open at a time. A segment keeps its file open from a write to the next sync;
  /// near this bound syncs come sooner.
  std::size_t max_segment_files = SIZE_MAX;
  /// Shared by all shards of a directory (volume.h). If null, the shards write until the file system refuses.
  std::shared_ptr<Volume> volume;
  /// Shared by all shards of a directory. If null, the shard makes one of its own.
  std::shared_ptr<io::DiskScheduler> scheduler;
  std::shared_ptr<io::DiskScheduler> wal_scheduler;  ///< of the disk with the WAL; if null, that is `scheduler`
  DurationHistogram* wal_write_times = nullptr;      ///< may be null; outlives the store
  /// Runs deep inside the store, for each write or sync that the disk refuses. It must not call the store.
  std::function<void(const Error&)> on_write_error = [](const Error&) {};
  /// Runs deep inside the store when a segment's file is damaged, missing or unreadable. It must not call the store.
  std::function<void(SegmentKey)> on_read_error = [](SegmentKey) {};
};

}  // namespace walrus::storage
