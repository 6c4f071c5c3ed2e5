// What the witness of a shard says (docs/internals/format/witness.md). It names only what was durable already, so a
// crash cannot make an intact WAL look damaged. Blocking; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/file.h"
#include "storage/wal/wal_format.h"

namespace walrus::storage::wal {

/// The files of promises that a running shard relies on.
struct PromiseFiles {
  std::optional<std::uint32_t> node_crc = {};  ///< nothing: the node has no file
  bool has_shard_file = false;
  bool has_lost_records = false;  ///< the node's file says so
  /// PromiseTable::written_at() of the shard's file. A witness keeps its lower 24 bits; 0 means not known.
  std::uint64_t shard_written_at = 0;

  /// Whether a shard's file with this written_at() is an older one. A newer one is no fault: the witness follows it.
  bool is_newer_than(std::uint64_t written_at) const;

  friend bool operator==(const PromiseFiles&, const PromiseFiles&) = default;
};

struct Witness {
  /// More files than a WAL ever has in use.
  static constexpr std::size_t kMaxFiles = 128;
  struct File {
    std::uint64_t slot = 0;
    std::uint64_t number = 0;
    std::uint64_t bytes = 0;  ///< the file has at least this size
  };

  Checkpoint checkpoint;            ///< a second copy
  std::uint64_t durable_group = 0;  ///< the last durable group with entries
  PromiseFiles promises = {};
  std::vector<File> files = {};  ///< the WAL files in use

  /// Whether the process that wrote this witness opened the WAL last, and not an older version that has no witnesses.
  bool describes(const Checkpoint& stored) const { return stored.log_id == 0 || stored.log_id == checkpoint.log_id; }
};

std::string encode_witness(const Witness& witness);
Result<Witness> decode_witness(std::string_view bytes);

/// Nothing if the shard has none. kCorrupt with the path for damage.
Result<std::optional<Witness>> read_witness(io::Disk& disk, const std::string& node, std::uint64_t shard);
/// For a shard that is not open. If it cannot be written, the outdated witness is removed.
Status write_witness(io::Disk& disk, const std::string& node, std::uint64_t shard, const Witness& witness);

}  // namespace walrus::storage::wal
