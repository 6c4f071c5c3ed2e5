// One shard's `wal` in a node's directory, which is a directory or a link to one, and how it is moved.
//
// It is replaced in three steps: `wal.new` is made, `wal` becomes `wal.old`, and `wal.new` becomes `wal`. A process may
// be killed at any point; finish_replacement() then leaves the log whole in one of its two places. Nothing outside the
// node's directory is deleted, since that may be a copy whose links lead to the original's logs. Blocking.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "io/file.h"

namespace walrus::server {

class ShardWal {
 public:
  /// `disk` outlives the object.
  ShardWal(io::Disk& disk, const std::string& node, std::uint64_t shard);

  const std::string& path() const { return path_; }
  /// Where the link leads, or would lead; empty if `wal` is no link.
  std::string target() const;
  bool is_at(const std::string& directory) const;
  /// Whether `directory` has the same files, byte for byte.
  Result<bool> equals(const std::string& directory) const;

  /// Completes a replacement that was interrupted after its second step, and undoes an earlier one.
  Status finish_replacement();
  /// Copies the log to `directory`, and links to it. REQUIRES: nothing is there.
  Status move_to(const std::string& directory);
  /// What is in `directory` is the log from now on.
  Status link_to(const std::string& directory);
  /// Replaces the link by a copy of the log.
  Status move_back();

 private:
  Status replace();

  io::Disk& disk_;
  const std::string directory_;
  const std::string path_;
  const std::string new_ = path_ + ".new";
  const std::string old_ = path_ + ".old";
};

}  // namespace walrus::server
