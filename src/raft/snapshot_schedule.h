// Decides when a member writes a snapshot: after enough entries, later when the state is large and the entries are
// small, earlier when they are large. One thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/limits.h"

namespace walrus::raft {

class SnapshotSchedule {
 public:
  explicit SnapshotSchedule(std::uint64_t threshold_entries,
                            std::size_t threshold_bytes = limits::kSnapshotTrailingBytes)
      : threshold_entries_(threshold_entries), threshold_bytes_(threshold_bytes) {}

  void entry_applied(std::size_t bytes) { bytes_since_snapshot_ += bytes; }
  void snapshot_saved() {
    bytes_since_snapshot_ = 0;
    requested_ = false;
  }
  /// Makes a snapshot due after the next entry.
  void request() { requested_ = true; }
  /// There is no space for a snapshot now; `applied` is the last applied entry.
  void postpone(std::uint64_t applied) {
    not_before_index_ = applied + threshold_entries_;
    snapshot_saved();
  }

  /// `applied`: the last applied entry. The last snapshot is at `snapshot_index` and has `snapshot_bytes`.
  bool is_due(std::uint64_t applied, std::uint64_t snapshot_index, std::size_t snapshot_bytes) const {
    if (requested_ && applied > snapshot_index) return true;
    if (bytes_since_snapshot_ >= std::max(threshold_bytes_, snapshot_bytes / kLargeStateFactor)) {
      return true;
    }
    const std::uint64_t entries = applied - snapshot_index;
    if (entries < threshold_entries_ || applied < not_before_index_) return false;
    // A large state is not written out for a few small entries.
    return bytes_since_snapshot_ >= snapshot_bytes ||
           entries >= std::max(kLargeStateFactor * threshold_entries_, snapshot_bytes / kStateBytesPerEntry);
  }

 private:
  static constexpr std::uint64_t kLargeStateFactor = 8;
  static constexpr std::uint64_t kStateBytesPerEntry = 128;  // so the cost of snapshots for each entry is bounded

  const std::uint64_t threshold_entries_;
  const std::size_t threshold_bytes_;
  std::uint64_t bytes_since_snapshot_ = 0;
  std::uint64_t not_before_index_ = 0;
  bool requested_ = false;
};

}  // namespace walrus::raft
