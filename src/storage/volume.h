// Keeps the shards of one node or store from filling their volume to the last byte or inode (docs/internals/adr/0023).
//
// A record is acknowledged once the write-ahead log has it, and needs as much space again for its segment file. A start
// writes all such records out before it does anything else. So a shard allots that disk space to itself before it
// accepts a record.
//
// A reserve stays free for work that must go on when writers are refused. Each use of space has its own limit:
//
//   records      at the reserve. While topics are compacted, one cleaned segment earlier
//   failovers    halfway between the reserve and Raft's share of it
//   markers      at Raft's share: one more snapshot, the log up to that snapshot, and what a start needs
//   compaction   borrows the part for Raft's log, since it frees more than it takes
//
// An embedded store has no Raft, and its reserve has no floor.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/file.h"
#include "storage/segment.h"

namespace walrus::storage {

struct Space {
  std::uint64_t bytes = 0;
  std::uint64_t inodes = 0;

  bool covers(const Space& needed) const { return bytes >= needed.bytes && inodes >= needed.inodes; }
};

/// Any thread.
class Volume {
 public:
  /// `directory` is that of the node or store. `wal_volume` is a directory on the volume of the WALs, if they have
  /// their own. `disk` outlives the calls.
  Volume(io::Disk& disk, const std::string& directory, std::uint64_t reserve, std::string wal_volume = {});

  /// 0: a share of the volume (limits::kMaxDefaultReserveBytes).
  void set_reserve(std::uint64_t bytes) { reserve_ = bytes; }
  /// Marks this as the volume of a node, and keeps space for its next Raft snapshot of up to `snapshot_bytes`.
  void keep_space_for_raft(std::uint64_t snapshot_bytes);
  void keep_space_for_compaction(bool keep) { keeps_space_ = keep; }
  /// A shard reports that the file system refuses its writes for lack of space, or accepts them again. While any shard
  /// is refused, records get no space, whatever free space the file system reports.
  void note_refusal(bool refuses) { refusing_shards_ += refuses ? 1 : -1; }

  /// Size and free space as the file system reports them; unlimited if it cannot. If `topics` is on another volume, the
  /// fuller volume counts.
  io::DiskSpace space() const { return measure().space; }
  /// The free bytes at which writers are refused.
  std::uint64_t reserve() const { return kept_from(SpaceUse::kRecords, space().size_bytes).bytes; }
  /// The free space that no shard has been allotted, minus the part of the reserve that `use` must leave.
  Space available(SpaceUse use = SpaceUse::kRecords) const { return available_in(space(), use); }
  /// The space that stays available after taking `needed`; or kDiskFull, with the directory and what is lacking.
  Result<Space> left_after(Space needed, SpaceUse use = SpaceUse::kRecords) const;
  /// Nothing unless the WALs have a volume of their own, and it tells its size.
  std::optional<io::DiskSpace> wal_space() const;
  /// kDiskFull while that volume is nearly full. Records then get no space.
  Status check_wal_volume() const;

 private:
  friend class SpaceAllotment;

  struct Measured {
    io::DiskSpace space;
    const std::string* directory = nullptr;
  };
  Measured measure() const;
  Space kept_from(SpaceUse use, std::uint64_t volume_bytes) const;
  Space available_in(const io::DiskSpace& space, SpaceUse use) const;

  io::Disk& disk_;
  const std::vector<std::string> directories_;
  const std::string wal_volume_;
  std::atomic<std::uint64_t> reserve_;
  std::atomic<std::uint64_t> raft_bytes_ = 0;  // Raft's share of the reserve; 0 in an embedded store
  std::atomic<std::uint64_t> allotted_bytes_ = 0;
  std::atomic<std::uint64_t> allotted_inodes_ = 0;
  std::atomic<int> refusing_shards_ = 0;
  std::atomic<bool> keeps_space_ = false;
};

/// The disk space that one shard has been allotted on the volume. It takes some megabytes at a time, so that few
/// appends have to query the file system. Loop thread only.
class SpaceAllotment {
 public:
  /// Without a volume every request for space succeeds.
  explicit SpaceAllotment(std::shared_ptr<Volume> volume) : volume_(std::move(volume)) {}

  /// Uses a part of the space that is allotted already; false when too little is left.
  bool take(Space needed) {
    if (!left_.covers(needed)) return false;
    left_ = {left_.bytes - needed.bytes, left_.inodes - needed.inodes};
    return true;
  }
  /// Claims the space that the shard `owes` to earlier records, plus `needed`, plus some for later appends. kDiskFull
  /// when `needed` does not fit.
  Status renew(Space owes, Space needed, SpaceUse use = SpaceUse::kRecords);
  /// Releases all allotted space except what the shard `owes` to earlier records.
  void settle(Space owes);

 private:
  const std::shared_ptr<Volume> volume_;
  Space claimed_;
  Space left_;
};

}  // namespace walrus::storage
