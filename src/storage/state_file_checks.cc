#include "storage/state_file_checks.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/checksummed_text.h"
#include "io/stored_file.h"
#include "io/witness_file.h"
#include "storage/layout.h"
#include "storage/lengths/length_table.h"
#include "storage/promises/promise_table.h"
#include "storage/wal/wal_format.h"

namespace walrus::storage {
namespace {

using StateCodec = StateFileRow::Codec;
using StateRepair = StateFileRow::Repair;

Status check_content(StateCodec codec, std::string_view bytes) {
  if (codec == StateCodec::kPromises) WALRUS_TRY(PromiseTable::decode(bytes));
  if (codec == StateCodec::kCheckpoint) WALRUS_TRY(wal::decode_checkpoint(bytes));
  if (codec == StateCodec::kLengths) WALRUS_TRY(decode_lengths(bytes));
  if ((codec == StateCodec::kText && !without_checksum(bytes)) ||
      (codec == StateCodec::kJson && !without_leading_checksum(bytes))) {
    return fail(ErrorCode::kCorrupt, "its checksum does not match");
  }
  return {};
}

/// Where files of this kind can be. `names` are those in the node's directory.
std::vector<std::string> possible_paths(io::Disk& disk, const std::string& node, const std::vector<std::string>& names,
                                        const StateFileRow& row) {
  if (row.name.starts_with(kWalRootPrefix)) {
    // Only a log that --wal-dir has placed has a start id. The link to it leads below the root.
    if (!disk.exists(state_path(node, StateFile::kShardWalStart, "0")).value_or(false)) return {};
    return {state_path_in(layout::wal_directory(node, 0) + "/..", row.file)};
  }
  if (!row.name.contains('<')) return {state_path(node, row.file)};
  std::vector<std::string> paths;
  for (const std::string& name : names) {
    if (find_state_file(name) == &row) paths.push_back(std::string(node).append("/").append(name));
    const auto shard = layout::parse_shard(name);
    if (shard && row.name.contains("<k>")) paths.push_back(state_path(node, row.file, std::to_string(*shard)));
  }
  return paths;
}

bool is_damaged_or_missing(const Result<std::string>& read) {
  return !read && (read.error().code == ErrorCode::kCorrupt || read.error().code == ErrorCode::kNotFound);
}

}  // namespace

Result<std::vector<StoredStateFile>> list_state_files(io::Disk& disk, const std::string& node) {
  WALRUS_ASSIGN(const auto names, disk.list(node));
  std::vector<StoredStateFile> files;
  for (const StateFileRow& row : state_files()) {
    if (row.codec == StateCodec::kRaft || row.repair == StateRepair::kNone) continue;
    for (std::string& path : possible_paths(disk, node, names, row)) {
      WALRUS_ASSIGN(const bool there, disk.exists(path));
      if (there) files.push_back({row.file, std::move(path)});
    }
  }
  return files;
}

Result<std::string> read_state_file(io::Disk& disk, const StoredStateFile& stored) {
  auto bytes = io::read_stored_file(disk, stored.path);
  if (!bytes && bytes.error().code == ErrorCode::kNotFound) return fail(ErrorCode::kNotFound, stored.path + " is gone");
  if (!bytes) return bytes;
  const StateCodec codec = row_of(stored.file).codec;
  if (codec == StateCodec::kWitness) WALRUS_TRY(io::WitnessFile(disk, stored.path).read());
  const Status content = check_content(codec, *bytes);
  if (!content) return fail(ErrorCode::kCorrupt, stored.path + ": " + content.error().detail);
  return bytes;
}

Result<std::string> repair_from_copy(io::Disk& disk, const std::string& node, StateFile file) {
  const std::string path = state_path(node, file);
  const auto own = read_state_file(disk, {file, path});
  const auto copy = row_of(file).copy;
  if (!copy || !is_damaged_or_missing(own)) return {};
  const auto intact = read_state_file(disk, {*copy, state_path(node, *copy)});
  if (!intact) return {};
  WALRUS_TRY(disk.make_durable_directories(layout::witness_directory(node)));
  WALRUS_TRY(disk.replace_file(path, *intact));
  return own.error().detail;
}

void StateFileScrub::start() {
  for (const StoredStateFile& stored : list().value_or(std::vector<StoredStateFile>())) {
    if (row_of(stored.file).repair == StateRepair::kAsLastSeen) (void)check(stored);
  }
}

Result<std::vector<StoredStateFile>> StateFileScrub::list() {
  WALRUS_ASSIGN(auto files, list_state_files(disk_, node_));
  for (const StoredStateFile& stored : expected_) {
    if (std::ranges::count(files, stored.path, &StoredStateFile::path) == 0) files.push_back(stored);
  }
  expected_ = files;
  std::erase_if(expected_, [](const StoredStateFile& stored) { return !row_of(stored.file).must_stay; });
  return files;
}

Status StateFileScrub::check(const StoredStateFile& stored) {
  const StateFileRow& row = row_of(stored.file);
  auto bytes = read_state_file(disk_, stored);
  if (bytes) {
    if (row.repair == StateRepair::kAsLastSeen) last_seen_[stored.path] = std::move(*bytes);
    return {};
  }
  if (bytes.error().code != ErrorCode::kNotFound) return fail(bytes.error());
  return row.must_stay ? fail(ErrorCode::kCorrupt, bytes.error().detail) : Status();
}

Status StateFileScrub::repair() {
  WALRUS_ASSIGN(const auto files, list());
  Status first;
  for (const StoredStateFile& stored : files) {
    const Status checked = check(stored);
    if (checked || checked.error().code != ErrorCode::kCorrupt) continue;
    if (Status repaired = repair(stored); first) first = std::move(repaired);
  }
  return first;
}

Status StateFileScrub::repair(const StoredStateFile& stored) {
  const StateRepair how = row_of(stored.file).repair;
  if (how == StateRepair::kFromCopy) WALRUS_TRY(repair_from_copy(disk_, node_, stored.file));
  if (how == StateRepair::kRemove) return disk_.remove(stored.path);
  if (how != StateRepair::kAsLastSeen) return {};
  const auto seen = last_seen_.find(stored.path);
  if (seen == last_seen_.end()) return fail(ErrorCode::kCorrupt, stored.path + " was damaged before it was first read");
  return disk_.replace_file(stored.path, seen->second);
}

}  // namespace walrus::storage
