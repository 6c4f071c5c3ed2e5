// The files of a Raft member: its vote, its log and its newest snapshot, checked against each other. All changes of
// them go through this class. The snapshot's data is not kept in memory.
//
// The calls named queue_…() change the memory at once, and the files later, in order and off the loop. The calls that
// return a Status block until they and all queued writes are durable.
//
// The witness (witness.h) is written with each vote, change of the members and new file of the log, and within a second
// of any other append. load() takes a lost vote or id from it.
//
// How it fails: load() returns kCorrupt with file and position for damage, and when a file is missing or the log has
// lost its end. After any other error the content of the files is unknown until the next load().
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/file.h"
#include "io/flow.h"
#include "io/loop.h"
#include "io/write_queue.h"
#include "raft/log.h"
#include "raft/snapshot.h"
#include "raft/vote.h"
#include "raft/witness.h"
#include "raft/witness_writer.h"

namespace walrus::raft {

/// The disk is healthy, but is temporarily full, or no more files can be opened.
inline bool is_retriable(const Error& error) {
  return error.code == ErrorCode::kDiskFull || error.code == ErrorCode::kOverloaded;
}

struct RecoveryOptions {
  std::string witness = {};     ///< a path outside the member's directory; empty: it has none
  std::string quarantine = {};  ///< a directory
  bool may_rejoin = false;      ///< the node is part of a cluster
  bool expects_peers = false;   ///< counts if there is no witness to say whether the group has other voters
};

class DiskState {
 public:
  /// `loop` gives random numbers; it and `disk` outlive the object.
  /// `first_id`: the member's id until it loses its files. `on_written` runs after queued writes have ended.
  DiskState(
      io::Loop& loop, io::Disk& disk, std::string directory, std::size_t log_file_bytes, RaftId first_id = {},
      RecoveryOptions recovery = {}, io::Task on_written = [] {});

  /// Reads all files. Returns the newest snapshot with its data, if there is one.
  Result<std::optional<Snapshot>> load();
  /// Drops the queued writes, as a crash would.
  void close();
  /// A failure of a queued write shows in its status().
  const io::WriteQueue& writes() const { return writes_; }
  Status finish_writes() { return writes_.finish(); }

  RaftId id() const { return id_; }
  /// The damage that load() has found, if there are other voters that can take the node in again. Empty otherwise.
  const std::string& damage() const { return damage_; }
  /// The number of damaged files that load() has replaced.
  std::uint64_t mended_files() const { return mended_files_; }
  /// Moves the damaged files to the quarantine, and prepares to join the group as a new member.
  Status begin_anew(RaftId id);
  /// Writes all files but the snapshot anew, from memory. REQUIRES: has_log().
  Status rewrite();
  /// Writes the witness at once, instead of within a second. A failure is logged.
  void flush_witness();

  /// Empty when the directory has never been used.
  const std::optional<Vote>& vote() const { return vote_; }
  Status save_vote(const Vote& vote);
  void queue_vote(const Vote& vote);

  /// False after close() and after a load() that has failed.
  bool has_log() const { return log_.has_value(); }
  /// REQUIRES: has_log().
  Log& log() { return *log_; }
  const Log& log() const { return *log_; }
  /// As Log::append().
  Status append(std::uint64_t first, std::span<const Entry> entries);
  /// As append(). Entries that wait together share one sync. Returns whether the members may have changed.
  bool queue_append(std::uint64_t first, std::span<const Entry> entries);
  /// Up to this index, the files have the entries of the memory.
  std::uint64_t durable_index() const { return appends_.empty() ? log_->last_index() : durable_index_; }
  /// The commands in the log, committed or not.
  std::vector<std::string_view> commands() const;

  /// The newest snapshot without its data; index 0 when there is none.
  const Snapshot& snapshot() const { return snapshot_; }
  std::size_t snapshot_bytes() const { return snapshot_bytes_; }
  /// Reads the newest snapshot with its data from disk.
  io::Flow<Result<StoredSnapshot>> read_snapshot();
  /// If the log does not have the snapshot's last entry, the log begins anew after that entry.
  Status save_snapshot(const Snapshot& snapshot);
  /// For a snapshot of durable entries whose unfinished file is synced: gives the file its name.
  void queue_snapshot(const Snapshot& snapshot, std::size_t data_bytes);
  bool has_queued_snapshot() const { return snapshot_is_queued_; }
  /// Frees the space of the snapshot's second copy (second_snapshot.h) for the next snapshot.
  void make_space_for_snapshot();
  /// How many of the newest entries that the snapshot covers stay in the log for members that lag: at most
  /// `max_entries` and `max_bytes`.
  std::uint64_t trailing_entries(std::uint64_t max_entries, std::size_t max_bytes) const;
  /// Removes all entries that the snapshot covers, except the newest `trailing`.
  void queue_removal_of_covered_entries(std::uint64_t trailing);

  bool has_entries() const { return !log_->empty() || snapshot_.index > 0; }
  /// 0 when it is not known.
  std::uint64_t term_of(std::uint64_t index) const {
    return index == snapshot_.index ? snapshot_.term : log_->term_of(index);
  }
  /// The newest membership, committed or not.
  Result<Members> members() const;
  /// libraft makes the only voter leader in the term that it finds: after a restart the same term could give the same
  /// index to another entry. Each leadership must have a term of its own.
  Status enter_new_term_if_alone();

  const std::string& directory() const { return directory_; }

 private:
  struct Append {
    std::uint64_t first = 0;
    std::vector<Entry> entries = {};
    std::size_t bytes = 0;
  };
  struct QueuedAppend {
    std::shared_ptr<Append> append;  // the queue's thread reads it once the write has begun
    std::uint64_t write;             // the write's number
    std::uint64_t last_index;        // of those of its entries that the memory still has
  };

  bool add_to_last_append(std::uint64_t first, std::span<const Entry> entries, std::size_t bytes);
  Status adopt_snapshot(const Snapshot& snapshot, std::size_t data_bytes);
  void set_snapshot(const Snapshot& snapshot, std::size_t data_bytes);
  void copy_snapshot();
  void find_other_voters();
  // In disk_state_recovery.cc, with load(), begin_anew() and rewrite().
  Result<std::optional<Snapshot>> load_files(const std::optional<Witness>& witness);
  Result<std::optional<Snapshot>> load_either_snapshot();
  Status load_id(const std::optional<Witness>& witness);
  Status open_log(LogPosition synced);
  void note_mended(const std::string& what);
  Status save_witness();
  void follow_log();
  void flush_witness_soon();

  io::Loop& loop_;
  io::Disk& disk_;
  const std::string directory_;
  const std::size_t log_file_bytes_;
  const RaftId first_id_;
  const RecoveryOptions recovery_;
  RaftId id_;
  std::string damage_;
  std::uint64_t mended_files_ = 0;
  WitnessWriter witness_;  // queued writes use it, and the log's writer
  bool has_other_voters_ = true;
  io::Timer witness_timer_;
  std::optional<Vote> vote_;
  std::optional<Log> log_;
  Snapshot snapshot_;
  std::size_t snapshot_bytes_ = 0;
  bool snapshot_is_queued_ = false;
  io::RunningFlow second_snapshot_;
  std::deque<QueuedAppend> appends_;
  std::uint64_t durable_index_ = 0;  // while there are appends_
  io::WriteQueue writes_;            // last, so that no write outlives what it uses
};

}  // namespace walrus::raft
