#include "storage/wal_start.h"

#include <string_view>

#include "base/checksummed_text.h"

namespace walrus::storage {
namespace {

constexpr std::string_view kStartIdName = "wal_start";

}  // namespace

std::string wal_owner_file(const std::string& directory) { return directory + "/" + std::string(kWalOwnerName); }
std::string start_id_file(const std::string& directory) { return directory + "/wal_start"; }
std::string next_start_id_file(const std::string& node) { return node + "/wal_start_next"; }

std::optional<std::uint64_t> read_start_id(io::Disk& disk, const std::string& path) {
  return parse_number_file(kStartIdName, disk.read_file(path).value_or(""));
}

Status write_start_id(io::Disk& disk, const std::string& path, std::uint64_t id) {
  return disk.replace_file(path, number_file(kStartIdName, id));
}

WalPairing wal_pairing(io::Disk& disk, const std::string& root, const std::string& node) {
  const auto of_logs = read_start_id(disk, start_id_file(root));
  if (!of_logs) return WalPairing::kUnknown;
  const auto of_data = read_start_id(disk, start_id_file(node));
  if (of_logs == of_data || of_logs == read_start_id(disk, next_start_id_file(node))) return WalPairing::kSameStart;
  return of_data ? WalPairing::kOtherStart : WalPairing::kUnknown;
}

bool is_foreign_wal(io::Disk& disk, const std::string& wal, const std::string& node) {
  const std::string root = wal + "/..";  // of where the link leads
  const auto owner = disk.read_file(wal_owner_file(wal));
  if (owner && disk.read_file(wal_owner_file(root)) != *owner) return true;
  return wal_pairing(disk, root, node) == WalPairing::kOtherStart;
}

}  // namespace walrus::storage
