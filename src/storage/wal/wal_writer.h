// The writing side of a shard's write-ahead log: group commit over everything that is queued.
//
// Happy path: append() queues an entry. At the end of the loop's turn (in a posted task, so that everything appended in
// one turn joins) a write starts, if the limit of writes in flight allows. It takes what is queued, up to
// wal_max_write_bytes, as one group. Small writes have a lower limit: a device that is given many at once takes longer
// for each, and they could have been one write. When the write and all before it are done, the listener gets
// on_durable(), and the next write starts. So group commit needs no timer, unless several logs share a
// disk with few operations (write_turn.h). Where LoopWrites says so, and the disk is
// fast, a small group is written on the loop's own thread (io::File::async_write_alone()). After the last write
// idle_watch.h takes over.
//
// Its parts, in the order in which an entry meets them: PendingEntries (the queue), WalFiles (space on the disk),
// GroupChain (headers), WriteWindow (writes in flight); StalledWrites when the disk is full, SyncRounds with a policy
// that is weaker than `always` (sync_policy.h). WitnessWriter records how far the WAL has got.
//
// With a weaker policy a group is acknowledged when the kernel has it, unless one of its entries asks for more. Files
// are synced in rounds: when a sync is due and, with `interval`, before a file is reused (with `never` a new checkpoint
// releases the file). A group's header calls only synced groups durable, so what a power cut loses is a torn tail, not
// damage.
//
// Order: writes end in any order; on_durable() comes in the order of append(), each entry once.
//
// Failure: a group that finds no space on the disk is written again until there is some; appends are refused with
// kDiskFull meanwhile. Any other failed write fails its group and everything appended after it (on_failed()); the WAL
// continues in another file with a restart group, so that partitions which open new segments can continue. Without
// space for new files what is queued waits, admit() returns kDiskFull (or what else is wrong), and the WAL resumes by
// itself when an append finds space again. If the disk keeps giving errors instead, what is queued fails. A failed sync
// of a WAL with a weaker policy stops it permanently.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/callback_guard.h"
#include "io/file.h"
#include "io/loop.h"
#include "storage/options.h"
#include "storage/wal/group_chain.h"
#include "storage/wal/hang_watch.h"
#include "storage/wal/idle_watch.h"
#include "storage/wal/pending_entries.h"
#include "storage/wal/stalled_writes.h"
#include "storage/wal/sync_rounds.h"
#include "storage/wal/wal_eraser.h"
#include "storage/wal/wal_files.h"
#include "storage/wal/wal_group.h"
#include "storage/wal/witness_writer.h"
#include "storage/wal/write_turn.h"
#include "storage/wal/write_window.h"

namespace walrus::storage {

class WalListener {
 public:
  virtual ~WalListener() = default;
  /// A power cut can no longer lose these entries; they are in file number `file`.
  virtual void on_durable(std::vector<WalEntry>& entries, std::uint64_t file) = 0;
  /// Whether these entries are on the disk is unknown. The next recovery drops them, but keeps a run that was synced.
  virtual void on_failed(std::vector<WalEntry>& entries, const Error& error) = 0;
  /// No group will be added to file number `file`; all its groups have been reported.
  virtual void on_file_complete(std::uint64_t file) = 0;
  /// Nothing was written for EngineOptions::wal_quiet_delay. Called once per idle period. May release files.
  virtual void on_quiet() = 0;
};

class WalWriter {
 public:
  /// `node`: the directory of the node or store.
  WalWriter(io::Disk& disk, io::Loop& loop, const std::string& node, std::uint64_t shard, const EngineOptions& options,
            WalListener& listener);
  WalWriter(const WalWriter&) = delete;
  WalWriter& operator=(const WalWriter&) = delete;

  /// The WAL must be empty: new, closed cleanly, or recovered. kConflict when it is not.
  Status open();

  /// Whether the entry may be appended: kOverloaded, kTooLarge, or why the WAL has no space.
  Status admit(const WalEntry& entry);
  /// Queues an entry that admit() has accepted, now or earlier, or a reference for it.
  void append(WalEntry&& entry);

  /// Checks for space again. Returns why the WAL accepts no entries so far; OK when it accepts them.
  Status retry();
  /// When the oldest write that is in flight was started.
  std::optional<io::TimePoint> writing_since() const;
  io::TimePoint written_at() const { return written_at_; }

  /// A write could start at once; or the disk hangs, and waiting for it makes no sense.
  bool writable() const;
  /// An upper bound for the bytes of the entries that are queued or being written.
  std::uint64_t in_flight_bytes() const { return pending_.bytes() + window_.bytes(); }
  std::size_t memory_bytes() const { return in_flight_bytes() + window_.buffer_bytes(); }
  void when_writable(io::Task task);

  /// Applies from the next write on.
  void set_loop_writes(LoopWrites writes) { loop_writes_ = writes; }

  /// Every entry in files below `number` is safe in synced segment files.
  void release_below(std::uint64_t number);
  /// No entry that becomes durable from now on is in a file below this number.
  std::uint64_t first_open_file() const { return window_.oldest_file().value_or(files_.current_number()); }
  /// The number after that of the last file used.
  std::uint64_t end_file() const { return files_.next_number(); }

  /// A segment was deleted. Its last batch went to `file`; 0 means a file of an earlier process. See wal_eraser.h.
  void erase_later(std::uint64_t file) {
    if (file >= erased_below_) eraser_.on_deletion();
  }
  /// The files below this number wait to be deleted: the segments in them should be synced soon.
  std::uint64_t erased_below() const { return erased_below_; }

  /// From now on entries that there is no space for fail.
  void stop_waiting_for_space();
  /// Runs `task` once nothing is queued or being written; nothing is written afterwards. No append may follow. Entries
  /// that there is no space for fail.
  void drain(io::Task task);
  /// Records that files below `number` need not be replayed. REQUIRES: the WAL is drained.
  Status close(std::uint64_t number);

  /// As WalFiles::live_files(), up to the groups that are in flight.
  std::vector<WalFiles::LiveFile> written_files() const;
  bool has_file(std::uint64_t number) const { return files_.contains(number); }
  /// Continues in new files. The old ones are deleted once their segments are synced, which is done soon.
  void replace_files();
  /// Blocking. Writes the checkpoint and the witness anew.
  Status rewrite_state_files();
  WitnessWriter& witness() { return witness_; }

 private:
  void post_start();
  void start_writes();
  bool start_write();
  bool start_write_in_turn() { return turn_.take(pending_.bytes()) && start_write(); }
  void fail_pending();

  void issue(const WalGroupPtr& group, const WalFiles::Location& location);
  void write(const WalGroupPtr& group);
  bool is_for_loop(const WalGroup& group) const;
  void on_written(WalGroup& group, Status status);
  void fail_stalled();

  void deliver_in_order();
  void deliver(const WalGroupPtr& group);
  void fail_from_front();

  void plan_sync(const WalGroup& group);
  void on_sync_round();
  Status write_checkpoint(WalFiles::FirstLive first_live, bool unsynced);

  bool has_space_for(const WalEntry& entry) const;

  io::Disk& disk_;
  io::Loop& loop_;
  const std::string directory_;
  const EngineOptions options_;
  WalListener& listener_;

  WalFiles files_;
  WitnessWriter witness_;
  PendingEntries pending_;
  GroupChain chain_;
  WriteWindow window_;
  WriteTurn turn_;
  StalledWrites stalled_;
  SyncRounds syncs_;
  HangWatch hang_;
  io::TimePoint written_at_ = io::TimePoint::min();
  IdleWatch idle_;
  WalEraser eraser_;

  enum class Phase : std::uint8_t {
    kOpen,
    kNoWaiting,  ///< entries that there is no space for fail
    kDraining,   ///< as kNoWaiting, and no entry is added
  };
  Phase phase_ = Phase::kOpen;
  std::uint64_t last_file_ = 0;  // of the last group reported to the listener
  std::uint64_t erased_below_ = 0;
  LoopWrites loop_writes_;
  bool loop_is_writing_ = false;  // the loop's own thread executes the write that is in flight
  bool waits_for_file_ = false;   // files_ had no space for the next group, and has not called back since
  bool start_posted_ = false;     // start_writes() runs at the end of this turn
  std::vector<io::Task> writable_tasks_;
  std::vector<io::Task> drained_tasks_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::storage
