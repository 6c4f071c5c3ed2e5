#include "tests/sim/file_faults.h"

#include <vector>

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
  if (fault == FileFault::kFlip || fault == FileFault::kZero) {
    std::erase_if(groups, [&](const auto& group) { return group.header.group > survey->witness->durable_group; });
  }
  if (groups.empty()) return {};
  const storage::wal::GroupLocation& group = any_of_these(groups, random);
  const std::string& path = survey->files[group.file_index].path;
  const std::uint64_t at = group.position + random.below(storage::wal::kGroupHeaderBytes + group.header.payload_bytes);
  return damage_at(disk, path, fault, at) ? path : "";
}

/// Of the newest ones: older segments are all alike.
std::vector<std::string> newest_segment_files(io::SimDisk& disk) {
  const auto keys = storage::list_segments(disk, kDamagedNode).value_or(std::vector<storage::SegmentKey>());
  std::vector<std::string> paths;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const bool is_new = i + 2 >= keys.size() || keys[i + 2].partition != keys[i].partition;
    if (is_new) paths.push_back(storage::layout::segment_log(kDamagedNode, keys[i]));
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

}  // namespace

std::string damage_some_file(io::SimDisk& disk, std::uint64_t choice, bool also_raft_log) {
  namespace layout = storage::layout;
  io::Random random(choice);
  const auto shards = storage::list_wals(disk, kDamagedNode);
  if (!shards || shards->empty()) return {};
  const std::uint64_t shard = any_of_these(*shards, random);
  const auto fault = static_cast<FileFault>(random.below(static_cast<std::uint64_t>(FileFault::kDelete) + 1));
  std::vector<std::string> paths;
  switch (random.below(4)) {
    case 0:
      return damage_wal(disk, shard, fault, random);
    case 1:
      paths = newest_segment_files(disk);
      break;
    case 2:
      paths = raft_files(disk, also_raft_log);
      break;
    default:
      paths = {layout::node_promises(kDamagedNode), layout::wal_checkpoint(layout::wal_directory(kDamagedNode, shard))};
  }
  if (paths.empty()) return {};
  const std::string& path = any_of_these(paths, random);
  const std::size_t used = disk.read_file(path).value_or("").find_last_not_of('\0') + 1;
  if (used < 2) return {};
  return damage_at(disk, path, fault, random.below(path.contains("/raft/log-") ? used / 2 : used)) ? path : "";
}

}  // namespace walrus::sim
