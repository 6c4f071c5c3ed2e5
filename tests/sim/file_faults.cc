#include "tests/sim/file_faults.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "base/state_files.h"
#include "storage/layout.h"
#include "storage/recovery/recovery.h"
#include "storage/wal/wal_reader.h"

namespace walrus::sim {
namespace {

const std::string kDamagedNode = "/node";

template <class Item>
const Item& any_of_these(const std::vector<Item>& items, io::Random& random) {
  return items[random.below(items.size())];
}

std::string damage_wal(io::SimDisk& disk, std::uint64_t shard, FileFault fault, io::Random& random) {
  const auto survey = storage::wal::survey_shard(disk, kDamagedNode, shard);
  if (!survey || !survey->witness || survey->witness->files.empty() || survey->groups.empty()) return {};
  const storage::wal::Witness::File& named = survey->witness->files.back();
  const storage::wal::GroupLocation& last = survey->groups.back();
  if (last.header.file != named.number || last.position + last.header.size() >= named.bytes) return {};
  std::vector<storage::wal::GroupLocation> groups = survey->groups;
  if (fault != FileFault::kTruncate && fault != FileFault::kDelete) {
    std::erase_if(groups, [&](const auto& group) { return group.header.group > survey->witness->durable_group; });
  }
  if (groups.empty()) return {};
  const storage::wal::GroupLocation& group = any_of_these(groups, random);
  const std::string& path = survey->files[group.file_index].path;
  const std::uint64_t at = group.position + random.below(storage::wal::kGroupHeaderBytes + group.header.payload_bytes);
  return damage_at(disk, path, fault, at) ? path : "";
}

/// The files of each partition's two newest segments, which may be open. intact_copies.h damages the older segments.
std::vector<std::string> newest_segment_files(io::SimDisk& disk, bool indexes) {
  const auto path_of = indexes ? storage::layout::segment_index : storage::layout::segment_log;
  const auto keys = storage::list_segments(disk, kDamagedNode).value_or(std::vector<storage::SegmentKey>());
  std::vector<std::string> paths;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const bool is_new = i + 2 >= keys.size() || keys[i + 2].partition != keys[i].partition;
    if (is_new) paths.push_back(path_of(kDamagedNode, keys[i]));
  }
  return paths;
}

std::vector<std::string> raft_files(io::SimDisk& disk, bool also_raft_log) {
  std::vector<std::string> paths;
  for (const std::string& name : disk.list(kDamagedNode + "/raft").value_or(std::vector<std::string>())) {
    if (name == "vote" || (also_raft_log && !name.ends_with(".new"))) paths.push_back(kDamagedNode + "/raft/" + name);
  }
  return paths;
}

/// The state files that are witnesses, or the others. Raft's have faults of their own.
std::vector<std::string> state_file_paths(io::SimDisk& disk, bool witnesses, const std::string& below = "") {
  std::vector<std::string> paths;
  const std::string directory = std::string(kDamagedNode) + below;
  for (const std::string& name : disk.list(directory).value_or(std::vector<std::string>())) {
    const std::string path = directory + "/" + name;
    if (name == "raft" && below.empty()) continue;
    if (disk.list(path)) {
      std::ranges::move(state_file_paths(disk, witnesses, below + "/" + name), std::back_inserter(paths));
      continue;
    }
    const StateFileRow* const row = find_state_file((below + "/" + name).substr(1));
    if (row != nullptr && row->is_witness == witnesses) paths.push_back(path);
  }
  return paths;
}

std::string damage_one_of(io::SimDisk& disk, const std::vector<std::string>& paths, io::Random& random) {
  if (paths.empty()) return {};
  const FileFault fault = draw_file_fault(random);
  const std::string& path = any_of_these(paths, random);
  const std::size_t used = disk.read_file(path).value_or("").find_last_not_of('\0') + 1;
  if (used < 2) return {};
  return damage_at(disk, path, fault, random.below(path.contains("/raft/log-") ? used / 2 : used)) ? path : "";
}

}  // namespace

std::string damage_some_file(io::SimDisk& disk, std::uint64_t choice, bool also_raft_log) {
  io::Random random(choice);
  const auto shards = storage::list_wals(disk, kDamagedNode);
  if (!shards || shards->empty()) return {};
  std::vector<std::string> paths;
  switch (random.below(4)) {
    case 0: {
      const std::uint64_t shard = any_of_these(*shards, random);
      return damage_wal(disk, shard, draw_file_fault(random), random);
    }
    case 1:
      paths = newest_segment_files(disk, random.chance(0.15));
      break;
    case 2:
      paths = raft_files(disk, also_raft_log);
      break;
    default:
      paths = state_file_paths(disk, /*witnesses=*/false);
  }
  return damage_one_of(disk, paths, random);
}

std::string damage_some_witness(io::SimDisk& disk, std::uint64_t choice) {
  io::Random random(choice);
  return damage_one_of(disk, state_file_paths(disk, /*witnesses=*/true), random);
}

}  // namespace walrus::sim
