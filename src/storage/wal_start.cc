#include "storage/wal_start.h"

#include "base/checksummed_text.h"
#include "base/state_files.h"

namespace walrus::storage {

std::string start_id_file(const std::string& directory) { return state_path_in(directory, StateFile::kWalStart); }
std::string next_start_id_file(const std::string& node) { return state_path(node, StateFile::kNextWalStart); }

std::optional<std::uint64_t> read_start_id(io::Disk& disk, const std::string& path) {
  return parse_number_file(kStartIdName, disk.read_file(path).value_or(""));
}

Status write_start_id(io::Disk& disk, const std::string& path, std::uint64_t id) {
  return disk.replace_file(path, number_file(kStartIdName, id));
}

WalPairing wal_pairing(io::Disk& disk, const std::string& logs, const std::string& node,
                       std::optional<std::uint64_t> shard) {
  const auto of_logs = read_start_id(disk, start_id_file(logs));
  if (!of_logs) return WalPairing::kUnknown;
  const auto matches = [&](std::optional<std::uint64_t> id) {
    return id && *of_logs == (shard ? start_id_of_shard(*id, *shard) : *id);
  };
  const auto of_data = read_start_id(disk, start_id_file(node));
  if (matches(of_data) || matches(read_start_id(disk, next_start_id_file(node)))) return WalPairing::kSameStart;
  return of_data ? WalPairing::kOtherStart : WalPairing::kUnknown;
}

}  // namespace walrus::storage
