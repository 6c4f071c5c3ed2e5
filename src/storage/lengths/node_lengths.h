// The lengths of a node's unsealed segments (length_table.h) as its files and WALs have them: for recovery, which
// gathers them into one file, and for inspect(). Every step may be killed anywhere and run again.
//
// Blocking; any one thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "io/file.h"
#include "storage/lengths/length_table.h"
#include "storage/wal/wal_format.h"

namespace walrus::storage {

class NodeLengths {
 public:
  /// `disk` and `directory` outlive the object.
  NodeLengths(io::Disk& disk, const std::string& directory) : disk_(disk), directory_(directory) {}

  /// A damaged file is skipped, and named in `damage`.
  Status load(std::span<const std::uint64_t> shards, std::vector<std::string>& damage);
  /// Applies a WAL entry to the lengths, once the entry is replayed.
  void note(const wal::EntryView& entry);
  const LengthTable& table() const { return table_; }

  /// Whether the file of any segment is shorter than its recorded length, or cannot be opened.
  bool any_file_is_short() const;

  /// Writes the node's file, and removes that of the shard. REQUIRES: what was replayed is synced.
  Status save(std::uint64_t shard);

 private:
  Status take(const std::string& path, std::vector<std::string>& damage);

  io::Disk& disk_;
  const std::string& directory_;
  LengthTable table_;
  LengthTable saved_;                 // the content of the node's file
  std::vector<std::string> damaged_;  // paths
};

}  // namespace walrus::storage
