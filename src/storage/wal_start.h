// With --wal-dir, each start writes a new random number, its start id, into the node's directory, into the root of its
// write-ahead logs and into each log (docs/internals/format/identity.md). Logs with another start id belong to another
// node, were last used by another copy of the data directory, or are an older copy themselves. Blocking.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "io/file.h"

namespace walrus::storage {

enum class WalPairing : std::uint8_t { kSameStart, kOtherStart, kUnknown /* a file is missing or damaged */ };

inline constexpr std::string_view kStartIdName = "wal_start";
std::string start_id_file(const std::string& directory);
/// In the node's directory, from before the root gets a new start id until it has it.
std::string next_start_id_file(const std::string& node);

/// Nothing if the file is missing or damaged.
std::optional<std::uint64_t> read_start_id(io::Disk& disk, const std::string& path);
Status write_start_id(io::Disk& disk, const std::string& path, std::uint64_t id);

/// What a shard's log has in place of the start id, so that it does not pass for the log of another shard.
inline std::uint64_t start_id_of_shard(std::uint64_t id, std::uint64_t shard) { return id + 1 + shard; }

/// `logs` is their root or, with `shard`, that shard's log.
WalPairing wal_pairing(io::Disk& disk, const std::string& logs, const std::string& node,
                       std::optional<std::uint64_t> shard = std::nullopt);

}  // namespace walrus::storage
