// The entries that wait to be written to the WAL, in the order in which they will be. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "storage/options.h"
#include "storage/wal/wal_group.h"

namespace walrus::storage {

class PendingEntries {
 public:
  explicit PendingEntries(const EngineOptions& options) : options_(options) {}

  bool empty() const { return entries_.empty(); }
  /// The size that the entries will have in the WAL.
  std::uint64_t bytes() const { return bytes_; }
  /// The next entry is one that frees space on a full disk (Segment::set_vital()).
  bool begins_with_vital() const { return !entries_.empty() && entries_.front().vital; }

  void add(WalEntry entry) {
    bytes_ += entry.bytes();
    entries_.push_back(std::move(entry));
  }
  /// Moves the vital entries to the front. False when there is none.
  bool put_vital_first();

  /// A prefix of the queue.
  struct Run {
    std::size_t entries = 0;
    std::size_t bytes = 0;
  };
  /// The entries at the front that fit into one group.
  Run next_run(bool only_vital) const;
  /// Moves a run to a group without entries, and copies its batches to the group's buffer: the only copy that the WAL
  /// makes of them.
  void move_to(WalGroup& group, Run run);
  void move_all_to(std::vector<WalEntry>& entries);

 private:
  const EngineOptions& options_;
  std::deque<WalEntry> entries_;
  std::uint64_t bytes_ = 0;  // the sum over entries_
};

}  // namespace walrus::storage
