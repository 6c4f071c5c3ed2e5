// The promises of a node while it recovers: gathers them from the node's files and WALs (promise_table.h) into one
// file.
//
// Happy path: load() reads the files. Recovery adds the entries of a shard's WAL. save() and drop_shard() run before
// that WAL is emptied. Every step may be killed anywhere and run again: a shard's file is deleted only when the node's
// file has its content, and before the shard's WAL is emptied.
//
// Failure: a file that cannot be read is moved to quarantine/, and its promises count as lost. They also count as lost
// if a shard's witness names a file that is missing, or a newer one than the file that is there.
//
// Blocking; any one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "io/file.h"
#include "storage/promises/promise_table.h"
#include "storage/shard_store.h"
#include "storage/wal/witness.h"

namespace walrus::storage {

class NodePromises {
 public:
  NodePromises(io::Disk& disk, const std::string& directory, RecoveryReport& report);

  /// `witnessed`: what each shard's witness says about the files of promises.
  Status load(const std::map<std::uint64_t, wal::PromiseFiles>& witnessed);

  void promise(SegmentKey key, Epoch epoch);
  void remove(SegmentKey key);
  /// Records that the segment exists, so it may have had a promise that is lost.
  void note(SegmentKey key, Epoch epoch = Epoch());
  /// Records that WAL groups which may have held promises are lost.
  void lose() { losing_ = true; }
  /// Records that WAL groups are lost, which may have held records of any open segment.
  void lose_records() { losing_records_ = true; }
  bool losing() const { return losing_; }
  bool any() const { return !table_.empty(); }

  /// Writes the node's file with everything that is known.
  Status save();
  Status drop_shard(std::uint64_t shard);

 private:
  /// `is_outdated` is asked about an intact file.
  Status take(const std::string& path, bool must_exist,
              const std::function<bool(const PromiseTable&, std::uint32_t crc)>& is_outdated);

  io::Disk& disk_;
  const std::string& directory_;
  RecoveryReport& report_;
  PromiseTable table_;
  PromiseTable saved_;    // the content of the node's file
  PartitionId youngest_;  // the youngest partition that may have had a promise here
  bool losing_ = false;   // save() records that promises are lost
  bool losing_records_ = false;
};

}  // namespace walrus::storage
