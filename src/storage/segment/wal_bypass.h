// Lets large batches bypass the WAL, so that they are written once (docs/internals/adr/0038). All entries of a segment
// pass through here on their way to the WAL, and keep their order.
//
// Happy path: a large batch is held back, and so are the segment's batches after it. They make a run:
//   1. A reference to the position before the run becomes durable in the WAL, unless the current WAL file has a
//      reference for this segment already. It tells recovery that the segment's file may have a torn end.
//   2. The flusher writes the run to the segment's file and syncs it. The WAL keeps the reference until then.
//   3. The WAL gets a reference in place of each batch. The batch is durable when its reference is.
//
// Smaller batches are held back, too, and make a run if there are enough of them:
//   - those of a copy (Segment::set_copied_by()), until the end of the loop's turn;
//   - while the disk's bandwidth limits the writers, any batch of some KiB, for a moment, and until the segment's
//     batches before it are durable.
//
// Fallback: held-back batches can enter the WAL at any time, even while they are written to the file. They do so if
// they are too small for a run, if an entry of another kind follows, or if the flusher is busy or finds no space.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "io/callback_guard.h"
#include "storage/segment/segment_flusher.h"

namespace walrus::storage {

class WalBypass {
 public:
  WalBypass(std::shared_ptr<SegmentContext> context, WalWriter& wal, SegmentFlusher& flusher);

  void enable() { enabled_ = true; }

  /// Fails as WalWriter::admit() does; then nothing was queued.
  Status append(WalEntry entry);
  /// A reference of this segment has become durable in WAL file number `file`.
  void on_reference(LocalSegment& segment, std::uint64_t file);
  /// Something has happened that held-back batches may wait for. They are checked in a later task of the loop.
  void wake();

  /// The segment is cut or removed. Recovery may repeat that, so the WAL must have all later batches: until the next
  /// start, neither this segment nor a segment of the partition with a lower id bypasses the WAL.
  void exclude(SegmentKey key);
  /// The partition was deleted.
  void forget(PartitionId partition) { highest_excluded_.erase(partition); }
  /// Hands all held-back batches to the WAL.
  void fall_back_all();

 private:
  /// The batches of one segment that the WAL has no entry for yet.
  struct Deferred {
    std::deque<WalEntry> batches;
    io::TimePoint gathers_since;  ///< when a batch was last added, or the batches before these became durable
    bool follows_others = false;  ///< the batches before these were not durable when last seen
    bool of_copy = false;
    bool syncs_name = false;
    bool awaits_reference = false;  ///< the reference of step 1 is not durable yet

    std::uint64_t bytes() const { return batches.back().end_position() - batches.front().position; }
  };

  bool may_begin_run(const WalEntry& batch) const;
  bool saves_bandwidth() const;
  void advance(Deferred& deferred);
  void sync_name(Deferred& deferred);
  void gather(Deferred& deferred);
  void start_run(Deferred& deferred);
  void fall_back(Deferred& deferred);
  void fall_back(SegmentKey key);
  WalEntry take_first(Deferred& deferred);

  const std::shared_ptr<SegmentContext> context_;
  WalWriter& wal_;
  SegmentFlusher& flusher_;
  std::map<SegmentKey, Deferred> deferred_;  // none is empty; SegmentFlusher::admit() bounds their bytes
  std::map<PartitionId, SegmentId> highest_excluded_;
  bool enabled_ = false;
  bool wake_posted_ = false;
  io::Timer gathering_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::storage
