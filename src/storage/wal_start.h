// With --wal-dir, each start writes a new random number, its start id, both into the node's directory and into the root
// of its write-ahead logs (docs/internals/format/identity.md). Logs with another start id belong to another node, were
// last used by another copy of the data directory, or are an older copy themselves. Blocking.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "io/file.h"

namespace walrus::storage {

enum class WalPairing : std::uint8_t { kSameStart, kOtherStart, kUnknown /* a file is missing or damaged */ };

/// In the root of the logs and in each log there: whose they are. Has the format of a node's identity, but another
/// name, so that neither directory passes for the other.
inline constexpr std::string_view kWalOwnerName = "owner";
std::string wal_owner_file(const std::string& directory);

std::string start_id_file(const std::string& directory);
/// In the node's directory, from before the root gets a new start id until it has it.
std::string next_start_id_file(const std::string& node);

/// Nothing if the file is missing or damaged.
std::optional<std::uint64_t> read_start_id(io::Disk& disk, const std::string& path);
Status write_start_id(io::Disk& disk, const std::string& path, std::uint64_t id);

WalPairing wal_pairing(io::Disk& disk, const std::string& root, const std::string& node);
/// For a reader of the node's directory: whether `wal`, one shard's log, is known not to be the one that it last used.
bool is_foreign_wal(io::Disk& disk, const std::string& wal, const std::string& node);

}  // namespace walrus::storage
