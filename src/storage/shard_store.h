// The storage engine of one shard: its write-ahead log and its segments. Higher modules use this interface;
// open_shard_store() opens the implementation.
//
// Layout (docs/internals/format/): <dir>/shard_<k>/wal/*.wal and <dir>/topics/<partition-id>/<segment-id>.{log,idx}.
// The segment files of all shards are in one tree, so the number of shards may change between starts: recovery
// (recovery.h) first replays and empties the WALs of all shards, then each shard opens the segments of its partitions.
//
// Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/memory_pools.h"
#include "io/file.h"
#include "io/flow.h"
#include "io/loop.h"
#include "storage/logged_transactions.h"
#include "storage/options.h"
#include "storage/segment.h"

namespace walrus::storage {

/// EngineOptions::max_segment_files for each of `shards` shards. Together they get a quarter of the process's limit of
/// open files: the process needs other files too. Second handles take up to a sixteenth more.
inline std::size_t share_of_open_files(const io::Disk& disk, std::size_t shards) {
  return disk.max_open_files() / (4 * shards);
}

struct ShardStoreOptions {
  std::string directory;  ///< node directory (`<data-dir>/node_<id>`)
  std::uint32_t shard = 0;
  EngineOptions engine = {};
};

class ShardStore {
 public:
  virtual ~ShardStore() = default;

  /// Opens a segment, or creates an empty one with this base offset. Returns the same pointer on each call, valid until
  /// remove() or the end of the store. kConflict when the segment is open with another base offset. kCorrupt when its
  /// file begins with another offset; the file then stays as it is.
  virtual Result<Segment*> open_segment(SegmentKey key, Offset base) = 0;
  virtual Segment* find(SegmentKey key) = 0;
  /// Segment::promised() of a segment that need not be open.
  virtual Epoch promised(SegmentKey key) const = 0;
  /// The open segments that have failed (Segment::status()). The WAL keeps its files with their data until they are
  /// removed, set aside, or replayed at the next start.
  virtual std::vector<SegmentKey> poisoned() const { return {}; }

  /// Deletes the segment with its promise. REQUIRES: it is recorded elsewhere that the segment is deleted.
  virtual Status remove(SegmentKey key) = 0;

  /// Every segment of the partition that this store has open, or that has or must have a file in the node's directory.
  virtual Result<std::vector<SegmentKey>> list(PartitionId partition);
  /// Whether a lost part of a WAL may have had records of this unsealed segment, even if list() does not have it.
  virtual bool may_have_lost(SegmentKey /*key*/) const { return false; }
  /// Deletes the directory of a partition whose segments were all removed. Durable when it returns. Can be repeated.
  virtual Status remove_topic(PartitionId /*partition*/) { return {}; }

  /// Moves the file of a damaged replica to quarantine/, for manual inspection; open_segment() then begins with an
  /// empty segment. Only when other nodes have the whole segment. The promise stays. The segment's pointer is invalid
  /// afterwards, as after remove(). On an error nothing has changed.
  virtual Status set_aside(SegmentKey key, Offset /*base*/) { return remove(key); }

  /// Blocking. Writes batches that begin at `from` to a file in quarantine/, and returns its path. Can be repeated.
  virtual Result<std::string> quarantine_batches(SegmentKey /*key*/, Offset /*from*/, const Batches& /*batches*/) {
    return fail(ErrorCode::kUnsupported);
  }

  /// Deletes this node's replica of a segment that other nodes keep. The promise stays. The segment's pointer is
  /// invalid afterwards, as after remove(). On an error nothing has changed.
  virtual Status discard(SegmentKey key) { return remove(key); }

  /// The observer sees each batch that is appended to a segment, except to a copy (Segment::set_copied_by()). Null
  /// removes it.
  virtual void observe_appends(AppendObserver* observer) = 0;

  // The files of a partition's producer snapshots, whose content the store does not know. remove_topic() deletes them.
  /// Blocking. kNotFound if there is no such file.
  virtual Result<std::string> read_producers(PartitionId partition, std::size_t slot) = 0;
  /// Overwrites the file, which is durable when `done` runs. A crash may leave a mix of old and new bytes.
  virtual void write_producers(PartitionId partition, std::size_t slot, SharedBytes bytes, io::Done done) = 0;
  /// Blocking. Durable when it returns.
  virtual Status remove_producers(PartitionId partition, std::size_t slot) = 0;

  /// For group commit: true while a new write to the WAL could start at once. Callers that gather records into batches
  /// wait for this, so that all records which arrive during a write become one batch. when_writable() runs its task
  /// once, when a write could start: in a later task of the loop, also when one could start now.
  virtual bool writable() const = 0;
  virtual void when_writable(io::Task task) = 0;

  // For the caller that monitors the disk's health, after EngineOptions::on_write_error has run.
  /// Appends fail with this error, and their segments stay usable, until refuse_appends() is called with OK.
  virtual void refuse_appends(Status /*error*/) {}
  /// Retries the writes that wait for the disk. Returns the error that made them wait; OK when none waits.
  virtual Status retry_writes() { return {}; }
  /// When the oldest write of the WAL that is in flight was started.
  virtual std::optional<io::TimePoint> writing_since() const { return std::nullopt; }
  /// Appends that bypass the WAL wait for writes of their segments' files.
  virtual bool awaits_segment_writes() const { return false; }
  /// The load on the WAL's disk explains that a write takes this long.
  virtual bool has_queue_of(io::Duration /*latency*/) const { return false; }
  /// The amounts `wal_queue`, `unwritten` and `read_ahead`.
  virtual MemoryAmounts memory() const { return {}; }
  /// When a write of the WAL has last completed.
  virtual io::TimePoint written_at() const { return io::TimePoint::min(); }

  /// Reads and checks the part of the WAL that a recovery would need. After damage (is_fault_of_file()) the WAL's files
  /// are replaced, and nothing is lost. The flow must end before close().
  virtual io::Flow<Status> check_wal();
  /// Blocking. Writes anew, from memory, the shard's files that only a start reads (base/state_files.h).
  virtual Status rewrite_state_files() { return {}; }
  /// Updates the witness (wal/witness.h) without its usual delay of a second. When `done` runs, the witness covers all
  /// that is durable now.
  virtual void flush_witness(io::Task done) { done(); }

  /// From now on large batches are written once (segment/wal_bypass.h). Versions before metadata level 6 cannot recover
  /// such a WAL.
  virtual void enable_wal_bypass() {}

  /// Changes EngineOptions::loop_writes for later writes.
  virtual void set_loop_writes(LoopWrites /*writes*/) {}

  /// From now on appends that there is no space for fail instead of waiting. For callers that wait for their appends
  /// before they call close().
  virtual void stop_waiting_for_space() {}

  /// A clean stop: writes and syncs everything to the segment files, so that the next start has nothing to replay. No
  /// call may follow. `done` always runs. On a full or failing disk it gets the error; acknowledged records are then
  /// still in the WAL.
  virtual void close(io::Done done) = 0;
};

struct RecoveryReport {
  std::uint64_t log_files = 0;
  std::uint64_t log_bytes = 0;
  std::uint64_t batches_replayed = 0;
  std::uint64_t torn_bytes_cut = 0;
  /// Promises were lost with damaged data, now or at an earlier start. Segments that may have had one are opened as
  /// corrupt, unless they are sealed. A segment that was removed (ShardStore::remove) begins anew.
  bool promises_lost = false;
  /// A WAL has lost groups, now or at an earlier start. Segments that were open then are opened as damaged.
  bool records_lost = false;
  /// A segment's file is shorter than it was when it was synced, or gone. The segment may be one that was deleted.
  bool has_short_segment = false;
  /// A WAL was written with a weaker policy than `always`, and not closed: acknowledged records may be lost.
  bool weaker_fsync = false;
  std::vector<std::string> damage;  ///< a sentence for each: file, position, offsets, and what recovery has done
  LoggedTransactions transactions;
};

/// Every segment that has a file, sorted by partition and segment.
Result<std::vector<SegmentKey>> list_segments(io::Disk& disk, const std::string& directory);

/// Replays the write-ahead logs of all shards under `directory` into the segment files, syncs those, then empties the
/// WALs. May be killed at any point and run again. REQUIRES: no shard is open.
Result<RecoveryReport> recover(io::Disk& disk, const std::string& directory);

/// `disk` and `loop` outlive the store.
Result<std::unique_ptr<ShardStore>> open_shard_store(io::Disk& disk, io::Loop& loop, ShardStoreOptions options);

}  // namespace walrus::storage
