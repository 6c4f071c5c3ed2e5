// The lengths of a running shard's unsealed segments (length_table.h). They are saved before the WAL forgets the
// entries that prove them. Loop thread only; open() and save() block.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "io/file.h"
#include "storage/lengths/length_table.h"

namespace walrus::storage {

class ShardLengths {
 public:
  ShardLengths(io::Disk& disk, const std::string& node_directory, std::uint64_t shard);

  Status open();

  /// 0 if none is known.
  std::uint64_t of(SegmentKey key) const;
  /// The segments of the partition that have a length.
  std::vector<SegmentKey> list(PartitionId partition) const;

  /// The segment's file is synced up to `bytes`.
  void raise(SegmentKey key, std::uint64_t bytes);
  /// The segment's file was cut to `bytes`. 0: the segment was sealed or removed.
  void lower(SegmentKey key, std::uint64_t bytes);

  /// Does nothing if nothing has changed. REQUIRES: the names of the segment files are durable.
  void save();
  /// Rewrites the shard's file, which may be damaged or gone. Shard 0 also writes the node's. REQUIRES: as for save().
  void rewrite();

 private:
  std::uint64_t in_node_file(SegmentKey key) const;
  void set(SegmentKey key, std::uint64_t bytes);

  io::Disk& disk_;
  const std::string node_path_;
  const std::string shard_path_;
  const bool is_first_shard_;
  std::vector<std::pair<SegmentKey, std::uint64_t>> node_;  // sorted; no map, since each shard has a full copy
  LengthTable changed_;
  bool unsaved_ = false;
};

}  // namespace walrus::storage
