// Keeps the shards of one node or store from filling their volume to the last byte or inode (docs/internals/adr/0023).
//
// A record is acknowledged once the write-ahead log has it, and needs as much space again for its segment file. A start
// writes all such records out before it does anything else. So a shard claims that space before it accepts a record.
//
// A reserve stays free for the work that must go on when writers are refused. Each use of space stops at its own depth:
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
  /// `directory` is that of the node or store. `disk` outlives the calls.
  Volume(io::Disk& disk, const std::string& directory, std::uint64_t reserve);

  /// 0: a share of the volume (limits::kMaxDefaultReserveBytes).
  void set_reserve(std::uint64_t bytes) { reserve_ = bytes; }
  /// Makes this the volume of a node, whose next Raft snapshot has up to so many bytes.
  void keep_space_for_raft(std::uint64_t snapshot_bytes);
  void keep_space_for_compaction(bool keep) { keeps_space_ = keep; }
  /// The file system refuses writes of a shard for lack of space, or takes them again. Until then records find no
  /// space, whatever the file system says that it has.
  void note_refusal(bool refuses) { refusing_shards_ += refuses ? 1 : -1; }

  /// As the file system tells it; unlimited if it cannot. If `topics` is on another volume: of the fuller one.
  io::DiskSpace space() const { return measure().space; }
  /// The free bytes at which writers are refused.
  std::uint64_t reserve() const { return kept_from(SpaceUse::kRecords, space().size_bytes).bytes; }
  /// What is free, not claimed by a shard, and not kept from this use.
  Space available(SpaceUse use = SpaceUse::kRecords) const { return available_in(space(), use); }
  /// What is available beyond `needed`; or kDiskFull, with the directory and what is lacking.
  Result<Space> left_after(Space needed, SpaceUse use = SpaceUse::kRecords) const;

 private:
  friend class SpaceClaim;

  struct Measured {
    io::DiskSpace space;
    const std::string* directory = nullptr;
  };
  Measured measure() const;
  Space kept_from(SpaceUse use, std::uint64_t volume_bytes) const;
  Space available_in(const io::DiskSpace& space, SpaceUse use) const;

  io::Disk& disk_;
  const std::vector<std::string> directories_;
  std::atomic<std::uint64_t> reserve_;
  std::atomic<std::uint64_t> raft_bytes_ = 0;  // Raft's share of the reserve; 0 in an embedded store
  std::atomic<std::uint64_t> claimed_bytes_ = 0;
  std::atomic<std::uint64_t> claimed_inodes_ = 0;
  std::atomic<int> refusing_shards_ = 0;
  std::atomic<bool> keeps_space_ = false;
};

/// The part of one shard. It claims some megabytes at a time, so that few appends ask the file system. Loop thread
/// only.
class SpaceClaim {
 public:
  /// Without a volume every claim succeeds.
  explicit SpaceClaim(std::shared_ptr<Volume> volume) : volume_(std::move(volume)) {}

  /// Uses a part of the existing claim; false when too little is left.
  bool take(Space needed) {
    if (!left_.covers(needed)) return false;
    left_ = {left_.bytes - needed.bytes, left_.inodes - needed.inodes};
    return true;
  }
  /// Claims what the shard `owes` for earlier records, `needed`, and some more. kDiskFull when `needed` does not fit.
  Status renew(Space owes, Space needed, SpaceUse use = SpaceUse::kRecords);
  /// Releases all but what the shard `owes`.
  void settle(Space owes);

 private:
  const std::shared_ptr<Volume> volume_;
  Space claimed_;
  Space left_;
};

}  // namespace walrus::storage
