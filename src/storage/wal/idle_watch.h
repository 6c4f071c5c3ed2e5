// What the WAL does when nothing is written to it any more.
//
// After kWalMarkDelay it writes a mark: an empty group, which says that all groups before it are durable. So recovery
// can tell damage in the last acknowledged batch from a torn write. After `quiet_delay` `on_quiet` runs, once per idle
// period. Loop thread only.
#pragma once

#include "io/loop.h"
#include "storage/wal/pending_entries.h"
#include "storage/wal/wal_files.h"
#include "storage/wal/write_window.h"

namespace walrus::storage {

class IdleWatch {
 public:
  /// The parts of the WAL that tell whether it is idle, and whether it has space for a mark.
  struct Wal {
    const PendingEntries& pending;
    const WriteWindow& window;
    const WalFiles& files;
  };
  IdleWatch(io::Loop& loop, Wal wal, io::Duration quiet_delay, io::Task write_mark, io::Task on_quiet);

  /// Sets whether a mark is needed: no group on the disk says yet which groups are durable and which files are needed.
  void set_unmarked(bool unmarked) { unmarked_ = unmarked; }
  /// The WAL is idle: a mark follows if one is needed.
  void mark_later() {
    if (unmarked_ && !stopped_ && !mark_timer_.armed()) start_mark_timer();
  }
  /// Entries were written: on_quiet() follows once the WAL is quiet.
  void watch_quiet() {
    if (!stopped_ && !quiet_timer_.armed()) start_quiet_timer();
  }
  void stop();

 private:
  void start_mark_timer();
  void start_quiet_timer();

  io::Loop& loop_;
  const Wal wal_;
  const io::Duration quiet_delay_;
  io::Task write_mark_;
  io::Task on_quiet_;
  bool unmarked_ = false;
  bool stopped_ = false;
  io::Timer mark_timer_;
  io::Timer quiet_timer_;
};

}  // namespace walrus::storage
