// The promises of a running shard's segments (promise_table.h says what they are, and which files hold them).
//
// Happy path: promise() and remove() change at once what look_up() returns. The caller also writes them to the shard's
// WAL, which makes them durable. Before a WAL file with such an entry is released, before_release() writes the shard's
// file.
//
// Failure: when before_release() cannot write the shard's file, the WAL keeps its files.
//
// Loop thread only. before_release() blocks when it writes, which is once per WAL file at most.
#pragma once

#include <optional>
#include <string>

#include "io/file.h"
#include "storage/promises/promise_table.h"
#include "storage/wal/witness.h"

namespace walrus::storage {

class ShardPromises {
 public:
  ShardPromises(io::Disk& disk, std::string node_directory, std::uint64_t shard);

  Status open();

  PromiseTable::Promise look_up(SegmentKey key) const;
  bool has_lost_records() const { return node_.has_lost_records(); }
  void promise(SegmentKey key, Epoch epoch) { changed_.promise(key, epoch); }
  /// False when the segment had no promise.
  bool remove(SegmentKey key);

  /// An entry that changes a promise is durable in this WAL file.
  void logged(std::uint64_t file) {
    if (!first_unsaved_) first_unsaved_ = file;
  }
  /// WAL files below this number are about to be released.
  Status before_release(std::uint64_t below);

  const wal::PromiseFiles& files() const { return files_; }
  /// Blocking. Writes the shard's file anew, in case it is damaged or gone. Shard 0 also writes the node's.
  Status rewrite();

 private:
  io::Disk& disk_;
  const std::string node_path_;
  const std::string shard_path_;
  const bool is_first_shard_;
  wal::PromiseFiles files_;
  PromiseTable node_;                           // the node's file
  PromiseTable changed_;                        // changes since recovery wrote the node's file
  std::optional<std::uint64_t> first_unsaved_;  // first WAL file with a change that the shard's file lacks
};

}  // namespace walrus::storage
