// Stops a start on the wrong write-ahead log before the recovery, which would give up the records of the right one
// (docs/internals/adr/0063).
//
// Failure: kIdentityRefused says what to do. Blocking.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "base/state_files.h"
#include "io/file.h"
#include "storage/wal/witness.h"

namespace walrus::server {

class WalCheck {
 public:
  /// `node` is the node's directory. `disk` outlives the object.
  WalCheck(io::Disk& disk, std::string node, const Uuid& disk_id)
      : disk_(disk), node_(std::move(node)), disk_id_(disk_id) {}

  /// Fails if `log` is marked as that of another node or shard.
  Status check_owner(const std::string& log, std::uint64_t shard) const;
  /// For a log on another volume. Fails if it ends before the shard's witness says, as an outdated or emptied one does,
  /// unless the operator has accepted that.
  Status check_end(const std::string& log, std::uint64_t shard) const;
  /// For a test copy. Fails if `log` was copied after a clean stop, and the data directory before it. A crash during
  /// a stop can look the same, so other nodes do not check this.
  Status check_begin(const std::string& log, std::uint64_t shard) const;

  /// Marks the shard's log for check_owner(). On a full disk that is left to the next start.
  void mark(std::uint64_t shard);
  /// An operator's acceptance of a loss counts for one start.
  Status end_acceptance();

 private:
  /// Nothing if the shard has no readable witness, or the operator has accepted a loss.
  Result<std::optional<storage::wal::Witness>> witness_to_check(std::uint64_t shard) const;
  std::uint64_t mark_of(std::uint64_t shard) const { return (disk_id_.high() ^ disk_id_.low()) + shard; }
  std::string acceptance_file() const { return state_path(node_, StateFile::kAcceptWalLoss); }

  io::Disk& disk_;
  const std::string node_;
  const Uuid disk_id_;
};

}  // namespace walrus::server
