// What the flusher has to do for one segment. It is stored in the segment, so that the flusher needs no lookup; the
// flusher alone changes it, except for on_cut() and reference_file. Loop thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>

#include "storage/segment/log_marks.h"

namespace walrus::storage {

class LocalSegment;

struct FlushState {
  enum class Work : std::uint8_t { kIdle, kQueued, kRunning };

  LogMarks log_marks;
  std::uint64_t write_goal = 0;  ///< position up to which the segment is to be written to its file
  std::uint64_t sync_goal = 0;   ///< position up to which it is to be synced
  std::uint64_t unwritten = 0;   ///< its share of SegmentFlusher::unwritten_bytes_
  /// The most that writers have had waiting for a run, since gathering last ended for lack of batches.
  std::uint64_t writers_bytes = 0;
  std::uint64_t run_end = 0;         ///< end of the last run that bypasses the WAL (wal_bypass.h)
  std::uint64_t reference_file = 0;  ///< the WAL file with the segment's last durable reference; 0: none
  std::uint64_t last_wal_file = 0;   ///< the last WAL file with a durable batch of it; 0: none in this process
  Work writing = Work::kIdle;
  Work syncing = Work::kIdle;
  /// The segment's entry in the flusher's list of segments with unwritten batches.
  std::optional<std::list<std::shared_ptr<LocalSegment>>::iterator> waiting;
  bool forgotten = false;  ///< the segment was removed: nothing more is done for it
  bool owes_file = false;  ///< the segment has accepted a batch, and its file is not created yet

  /// The segment now ends at `position`.
  void on_cut(std::uint64_t position) {
    run_end = std::min(run_end, position);
    write_goal = std::min(write_goal, position);
    sync_goal = std::min(sync_goal, position);
  }
};

}  // namespace walrus::storage
