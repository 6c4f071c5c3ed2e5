// The files of a write-ahead log: creates them, prefills them with zeros, allocates space in them, and reuses them.
//
// Zeros are written first because a synced write into space that was written before costs the disk half as much as one
// that grows a file. They are written in the background, one step at a time, and only as far ahead as the WAL's own
// speed asks for: an idle WAL has one chunk of them, and no timer runs. While groups are large, or the
// disk's bandwidth is used up, the space is only allocated; it reads as zeros all the same.
//
// Happy path: take() returns the location of the next group. When the current file is full the WAL continues in a spare
// one. release_below() says which files are not needed any more. Once a durable group says so too (announced()), they
// are spare again, or deleted when there are kWalBusySpareFiles. Once the WAL has begun no new file for
// EngineOptions::wal_quiet_delay, it keeps wal_spare_files besides the current one, and full files that are still
// needed count among them. While it moves on, it deletes the spare files that it has not needed for many files.
//
// On a full volume the WAL still gets small entries: promises, removals, markers. For them it moves to the next file
// where the current file's zeros end, so that it cycles through its existing files and does not grow into the reserve.
//
// Failure: when no space can be made (ENOSPC, or the file cannot be created) take() returns nothing, and status() says
// why. retry() checks for space again. While a group waits for space, `ready` also runs every kStorageRetryInterval.
// Locations that were already returned are not affected.
//
// Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/callback_guard.h"
#include "io/file.h"
#include "io/loop.h"
#include "storage/options.h"
#include "storage/wal/witness.h"

namespace walrus::storage {

class WalFiles {
 public:
  struct Location {
    std::shared_ptr<io::File> file;
    std::uint64_t number = 0;  ///< of this use of the file
    std::uint64_t position = 0;
    std::uint64_t file_bytes = 0;  ///< bytes of the file that were written before, as zeros or groups
  };
  struct FirstLive {
    std::uint64_t file = 0;
    std::uint64_t group = 0;
  };

  /// `ready` runs when a take() that has failed may succeed now, and when status() has changed.
  WalFiles(io::Disk& disk, io::Loop& loop, std::string directory, const EngineOptions& options, io::Task ready);
  WalFiles(const WalFiles&) = delete;
  WalFiles& operator=(const WalFiles&) = delete;

  /// Adopts what is in the directory as spare files; the first one used gets the number `first_file`.
  Status open(std::uint64_t first_file);

  /// The location for group number `group` of `bytes`; nothing while no space is ready for it.
  std::optional<Location> take(std::size_t bytes, std::uint64_t group);
  /// A write to file `number` has failed. No group goes into the current file any more, and the files from `number` on
  /// are not reused, since other writes to them may still be in flight.
  void abandon_from(std::uint64_t number);

  /// No file that has been used is used again. The WAL moves on from the current file as soon as a new one has space.
  void replace_all();
  /// After replace_all(): a new file has space, so the next group would go there.
  bool can_leave_current() const {
    return current_ && current_->replaced && !spare_.empty() && spare_.front()->prewritten > 0;
  }

  /// Files below `number` hold nothing that is needed. The current file stays.
  void release_below(std::uint64_t number);
  FirstLive first_live(std::uint64_t next_group) const;
  /// A group that names this file as the first live one is durable.
  void announced(std::uint64_t first_live_file);

  /// A file that a recovery would replay.
  struct LiveFile {
    std::string path;
    std::uint64_t number = 0;
    std::uint64_t end = 0;  ///< of the groups that take() has placed
  };
  /// Whether a recovery might still replay the file with this number.
  bool contains(std::uint64_t number) const;
  /// The live files, by number. Omits files that a failed write has left with a hole, and files that are being
  /// replaced.
  std::vector<LiveFile> live_files() const;
  /// All files that a recovery needs, by number.
  std::vector<wal::Witness::File> files_in_use() const;

  /// Why no more space can be made; OK when it can.
  Status status() const;
  bool is_blocked() const { return blocked_.has_value(); }
  /// Two attempts in a row to make space have failed with an I/O error, which waiting does not cure.
  bool disk_fails() const { return disk_errors_ >= 2; }
  /// Checks for space again, but not more often than kStorageRetryInterval.
  void retry();
  /// Bytes that take() can allocate without growing a file.
  std::uint64_t available_bytes() const;
  /// The largest group that take() can allocate without growing a file.
  std::uint64_t contiguous_bytes() const;
  /// Number of the file in use, or of the next one while there is none.
  std::uint64_t current_number() const { return current_ ? current_->number : next_number_; }
  std::uint64_t next_number() const { return next_number_; }

 private:
  struct Slot {
    std::uint64_t id = 0;  ///< the number in its name
    std::string path;
    std::shared_ptr<io::File> file;
    std::uint64_t number = 0;
    std::uint64_t first_group = 0;
    std::uint64_t position = 0;    ///< of the next group
    std::uint64_t prewritten = 0;  ///< up to here the file has zeros or groups, durably: <= limit
    std::uint64_t limit = 0;       ///< no group passes it
    bool abandoned = false;        ///< deleted instead of reused
    bool replaced = false;         ///< by replace_all()
    bool used = true;              ///< it may have more than zeros
  };
  using SlotPtr = std::shared_ptr<Slot>;

  Result<std::unique_ptr<io::File>> open_file(const std::string& path, io::OpenOptions::Mode mode);
  bool make_ready(std::size_t bytes, std::uint64_t group);
  bool ends_on_full_volume(std::size_t bytes) const;
  void work();
  SlotPtr next_to_extend();
  bool worth_extending(const Slot& slot, std::uint64_t target) const;
  SlotPtr make_slot();
  void extend(const SlotPtr& slot);
  bool zeros_cost_more() const;
  bool allocate(const SlotPtr& slot, std::uint64_t bytes, std::uint64_t zero_bytes);
  void write_zeros(const SlotPtr& slot, std::uint64_t bytes);
  void extended(const SlotPtr& slot, std::uint64_t bytes, Status status);
  void block(Error error);
  void retry_while_wanted();
  std::uint64_t current_target() const;
  std::uint64_t spare_target() const;
  void discard(const SlotPtr& slot);
  std::size_t spares_at_rest() const;
  void trim_when_quiet();
  void trim_unused_spares();

  io::Disk& disk_;
  io::Loop& loop_;
  const std::string directory_;
  const std::uint64_t file_bytes_;
  const std::uint64_t large_group_bytes_;  // a write of this size is worth a commit of the file system's journal
  const std::size_t spare_files_;
  const io::Duration quiet_delay_;
  const bool direct_sync_;
  const std::shared_ptr<Volume> volume_;                // may be null
  const std::shared_ptr<io::DiskScheduler> scheduler_;  // may be null
  const std::function<void(const Error&)> on_write_error_;
  io::Task ready_;

  SlotPtr current_;
  std::deque<SlotPtr> live_;     // full, by number; their data is needed
  std::deque<SlotPtr> retired_;  // not needed, but no durable group records that yet
  std::deque<SlotPtr> spare_;    // for later use; the files with the most prewritten space first
  std::uint64_t next_number_ = 1;
  std::uint64_t next_slot_ = 1;
  std::size_t fewest_spares_ = SIZE_MAX;  // in the current period of trim_unused_spares()
  std::uint64_t last_group_bytes_ = 0;
  std::uint64_t wanted_ = 0;      // size of the group that take() had no space for; 0 when there is none
  bool wanted_in_spare_ = false;  // that group does not fit into the current file
  bool extending_ = false;        // a write of zeros or an allocation is in flight
  std::optional<Error> blocked_;  // why the last attempt to make space has failed
  unsigned disk_errors_ = 0;      // attempts in a row that have failed with kIo
  io::TimePoint next_attempt_{};  // no attempt before this time
  io::Timer trim_timer_;
  io::Timer retry_timer_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::storage
