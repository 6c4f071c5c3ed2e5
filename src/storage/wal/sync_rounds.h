// The syncs of a WAL whose policy is weaker than `always`. Its files are synced in rounds, one at a time; a round
// covers all groups that were written before it began. A failed sync stops the WAL permanently: nobody knows how much
// of it is on the disk.
//
// Loop thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/error.h"
#include "base/result.h"
#include "io/callback_guard.h"
#include "io/file.h"
#include "io/loop.h"
#include "storage/wal/write_window.h"

namespace walrus::storage {

class SyncRounds {
 public:
  /// `on_end` runs after each round, when the groups that it covered need no sync any more, or have failed.
  SyncRounds(io::Loop& loop, WriteWindow& window, io::Task on_end);

  /// The last group that is known to be synced.
  const WriteWindow::Point& synced() const { return synced_; }
  /// Why the WAL accepts no more entries.
  const std::optional<Error>& failure() const { return failure_; }

  void begin_after(WriteWindow::Point synced) { synced_ = synced; }
  /// The checkpoint on the disk names this file as the first one that is needed.
  void on_checkpoint(std::uint64_t first_live_file) { synced_.first_live_file = first_live_file; }
  /// A group in this file was written.
  void on_written(const std::shared_ptr<io::File>& file);

  /// Starts a round, or when one is in flight, another one after it.
  void start();
  void start_within(std::chrono::milliseconds delay);
  /// Forgets the rounds that start_within() has planned.
  void cancel_planned() { timer_.cancel(); }
  /// Blocking. Syncs what no round has covered.
  Status sync_now();

 private:
  void on_file_synced(const Status& status);
  void finish();

  io::Loop& loop_;
  WriteWindow& window_;
  io::Task on_end_;
  WriteWindow::Point synced_;
  std::vector<std::shared_ptr<io::File>> unsynced_;  // files with groups that no round covers
  std::size_t files_left_ = 0;                       // of the round in flight
  WriteWindow::Point covered_;                       // the last group that this round covers
  bool start_again_ = false;                         // another round follows when this one has ended
  io::Timer timer_;
  io::TimePoint due_{};  // of timer_
  std::optional<Error> failure_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::storage
