// Moves durable batches from memory into segment files, and syncs those, so that WAL files can be reused.
//
// A segment is written when
//   - it has segment_write_bytes of unwritten batches;
//   - the shard has max_unwritten_bytes of them, and this segment's have waited longest;
//   - a complete WAL file still holds data of it, it is sealed, or the WAL is quiet. Then it is also synced;
//   - a run of it bypasses the WAL (wal_bypass.h). That is synced as well.
// It is synced, too, once kSegmentSyncBytes were written since the last sync. Writes continue during a sync. At most
// kSegmentFlushesInFlight writes are in flight, and as many syncs. They wait for their turn in the disk's scheduler,
// but less and less so as the flusher falls behind, and not at all while writers wait for it.
//
// Failure: when somebody has removed a segment's file the segment is poisoned, and the WAL is not kept for it. Without
// space (kDiskFull) the data stays in memory and in the WAL; once there is too much of it, admit() refuses appends and
// retries the writes. Any other error poisons the segment; the WAL files with its data are kept until the next start
// replays them.
//
// Loop thread only.
#pragma once

#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "io/log_rate_limiter.h"
#include "storage/segment/local_segment.h"
#include "storage/segment/needed_log_files.h"
#include "storage/volume.h"

namespace walrus::storage {

class SegmentFlusher {
 public:
  SegmentFlusher(std::shared_ptr<SegmentContext> context, WalWriter& wal);

  using SegmentPtr = std::shared_ptr<LocalSegment>;

  /// A batch of this segment has become durable in WAL file number `file`, which holds `bytes` of it.
  void on_durable(const SegmentPtr& segment, std::uint64_t file, std::uint64_t bytes);
  /// A cut of this segment has become durable in WAL file number `file`.
  void on_truncated(const SegmentPtr& segment, std::uint64_t file);
  /// These `bytes`, given to on_durable() earlier, are written now, or need not be written any more.
  void no_longer_unwritten(LocalSegment& segment, std::uint64_t bytes);
  /// Nothing was written to the WAL for a while: everything in memory goes to the segment files.
  void on_quiet();
  /// Writes, or writes and syncs, what is durable of the segment now.
  void want_write(const SegmentPtr& segment);
  void want_sync(const SegmentPtr& segment);
  /// As want_sync(), but delayed and paced if many segments are sealed at once: a failover needs the disk for the WAL.
  void on_sealed(const SegmentPtr& segment);
  /// The segment was removed: nothing more is done for it. WAL files with its data are kept until release_wal_of(),
  /// which is called once the WAL has the removal. Otherwise a power cut could leave only the second half of the
  /// segment.
  void forget(const SegmentPtr& segment);
  void release_wal_of(const SegmentPtr& segment);

  // For WalBypass.
  /// Writes and syncs the segment up to position `end`. REQUIRES: its last reference is in an open WAL file.
  void write_run(const SegmentPtr& segment, std::uint64_t end);
  /// Whether a new run would be written without a long wait.
  /// Writers wait for batches that bypass the WAL.
  bool is_awaited() const { return awaited_bytes_ > 0; }
  bool takes_runs() const { return !no_space_ && to_write_.size() + to_sync_.size() <= limits::kWalBypassMaxFlushes; }
  /// Batches that WalBypass holds back count towards the limit of unwritten bytes. No writer waits for those of a copy.
  void on_deferred(std::uint64_t bytes, bool of_copy) {
    deferred_bytes_ += bytes;
    if (!of_copy) awaited_bytes_ += bytes;
  }
  void no_longer_deferred(std::uint64_t bytes, bool of_copy);
  /// `progress` runs each time a write or sync was queued or has ended.
  void on_progress(io::Task progress) { progress_ = std::move(progress); }

  /// Refuses an append, with kOverloaded or kDiskFull, while too much data waits for segment files, and when the
  /// volume has no space for these `bytes`.
  Status admit(LocalSegment& segment, std::uint64_t bytes, SpaceUse use);
  /// Retries the writes that have found no space. Returns their error; OK when nothing waits for space.
  Status retry();
  /// True while more than half of max_unwritten_stalled_bytes waits for segment files; callers should then wait too.
  /// False when the disk is full, so that callers get the error from admit().
  bool behind() const {
    return !no_space_ && unwritten_bytes_ + deferred_bytes_ > context_->options.max_unwritten_stalled_bytes / 2;
  }
  /// `caught_up` runs each time behind() becomes false.
  void on_caught_up(io::Task caught_up) { caught_up_ = std::move(caught_up); }

  /// Writes and syncs everything; `done` gets the first error.
  void flush_all(io::Done done);
  /// As ShardStore::memory().
  MemoryAmounts memory() const;
  NeededLogFiles& log_files() { return log_files_; }

 private:
  void enqueue_write(const SegmentPtr& segment);
  void enqueue_sync(const SegmentPtr& segment);
  std::uint64_t urgent_bytes() const;
  void run();
  void write(const SegmentPtr& segment);
  void on_written(const SegmentPtr& segment, Result<std::uint64_t> bytes);
  void sync(const SegmentPtr& segment);
  void on_synced(const SegmentPtr& segment, Status status);
  void finish_sync(const SegmentPtr& segment);
  void fail(const SegmentPtr& segment, const Error& error);

  void sync_what_is_in(std::uint64_t below);
  void drop_synced_marks(LocalSegment& segment);
  void write_oldest();
  void sync_some_sealed();
  void flush_small_together();
  /// Disk space that the accepted records will still need.
  Space owed_space() const;
  /// The segment's file has been created, or never will be.
  void owes_no_file(LocalSegment& segment);
  void finish_flush_all();

  const std::shared_ptr<SegmentContext> context_;
  const WalWriter& wal_;
  SpaceAllotment space_;
  NeededLogFiles log_files_;
  std::deque<SegmentPtr> to_write_;
  std::deque<SegmentPtr> to_sync_;
  std::deque<SegmentPtr> sealed_;  // sealed segments whose sync waits for sealed_pause_
  io::Timer sealed_pause_;
  std::list<SegmentPtr> waiting_;  // segments with unwritten batches, the longest waiting first
  std::size_t writing_ = 0;        // writes in flight
  std::size_t syncing_ = 0;        // syncs in flight
  std::uint64_t unwritten_bytes_ = 0;
  std::uint64_t deferred_bytes_ = 0;
  std::uint64_t awaited_bytes_ = 0;  // the part of deferred_bytes_ that writers wait for
  std::uint64_t owed_files_ = 0;     // segments with FlushState::owes_file
  io::LogRateLimiter few_files_;
  io::Task caught_up_;
  io::Task progress_;
  std::optional<Error> no_space_;    // the error of a write, until one succeeds
  std::vector<SegmentPtr> stalled_;  // segments whose write found no space
  io::TimePoint next_attempt_{};     // stalled_ is not retried before this time
  std::vector<io::Done> when_flushed_;
  Status flush_result_;  // for when_flushed_
};

}  // namespace walrus::storage
