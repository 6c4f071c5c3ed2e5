// Keeps the shards of one node or store from filling their volume to the last byte (docs/internals/adr/0023).
//
// A record is acknowledged once the write-ahead log has it, and needs as much space again for its segment file. A start
// writes all such records out before it does anything else. So a shard claims that space before it accepts a record,
// and a reserve stays free for the metadata.
//
// Compaction writes a segment before it frees larger ones. So while topics are compacted writers stop earlier, and a
// cleaned segment may take that space, and half of the reserve.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "io/file.h"

namespace walrus::storage {

enum class SpaceUse : std::uint8_t { kRecords, kCompaction };

/// Any thread.
class Volume {
 public:
  /// `disk` outlives the calls.
  Volume(io::Disk& disk, std::string directory, std::uint64_t reserve)
      : disk_(disk), directory_(std::move(directory)), reserve_(reserve) {}

  void keep_space_for_compaction(bool keep) { keeps_space_ = keep; }
  /// Free bytes that no shard has claimed, and that are not kept for compaction. Asks the file system; if that cannot
  /// tell, space is unlimited.
  std::uint64_t free_for_writers() const { return free_for(SpaceUse::kRecords).first; }
  /// The same without the reserve.
  std::uint64_t available(SpaceUse use = SpaceUse::kRecords) const;

 private:
  friend class SpaceClaim;

  /// The second figure is what is kept for compaction.
  std::pair<std::uint64_t, std::uint64_t> free_for(SpaceUse use) const;

  io::Disk& disk_;
  const std::string directory_;
  const std::uint64_t reserve_;
  std::atomic<std::uint64_t> claimed_ = 0;
  std::atomic<bool> keeps_space_ = false;
};

/// The part of one shard. It claims some megabytes at a time, so that few appends ask the file system. Loop thread
/// only.
class SpaceClaim {
 public:
  /// Without a volume every claim succeeds.
  explicit SpaceClaim(std::shared_ptr<Volume> volume) : volume_(std::move(volume)) {}

  /// Uses `bytes` of the existing claim; false when too little is left.
  bool take(std::uint64_t bytes) {
    if (bytes > left_) return false;
    left_ -= bytes;
    return true;
  }
  /// Claims what the shard `owes` for earlier records, `bytes`, and some more. kDiskFull when `bytes` do not fit.
  Status renew(std::uint64_t owes, std::uint64_t bytes, SpaceUse use = SpaceUse::kRecords);
  /// Releases all but what the shard `owes`.
  void settle(std::uint64_t owes);

 private:
  const std::shared_ptr<Volume> volume_;
  std::uint64_t claimed_ = 0;
  std::uint64_t left_ = 0;
};

}  // namespace walrus::storage
