#include "storage/lengths/shard_lengths.h"

#include <algorithm>

#include "storage/layout.h"

namespace walrus::storage {

ShardLengths::ShardLengths(io::Disk& disk, const std::string& node_directory, std::uint64_t shard)
    : disk_(disk),
      node_path_(layout::node_lengths(node_directory)),
      shard_path_(layout::shard_lengths(node_directory, shard)),
      is_first_shard_(shard == 0) {}

/// A damaged file is an error here, since recovery has removed all damaged files.
Status ShardLengths::open() {
  WALRUS_ASSIGN(const LengthTable of_node, read_lengths(disk_, node_path_));
  node_.assign(of_node.begin(), of_node.end());
  WALRUS_ASSIGN(changed_, read_lengths(disk_, shard_path_));
  return {};
}

std::uint64_t ShardLengths::in_node_file(SegmentKey key) const {
  const auto found = std::ranges::lower_bound(node_, std::pair(key, std::uint64_t{0}));
  return found != node_.end() && found->first == key ? found->second : 0;
}

std::uint64_t ShardLengths::of(SegmentKey key) const {
  const auto found = changed_.find(key);
  return found != changed_.end() ? found->second : in_node_file(key);
}

std::vector<SegmentKey> ShardLengths::list(PartitionId partition) const {
  std::vector<SegmentKey> keys;
  const SegmentKey first{partition, SegmentId(0)};
  auto known = std::ranges::lower_bound(node_, std::pair(first, std::uint64_t{0}));
  for (; known != node_.end() && known->first.partition == partition; ++known) {
    if (!changed_.contains(known->first)) keys.push_back(known->first);
  }
  for (auto at = changed_.lower_bound(first); at != changed_.end() && at->first.partition == partition; ++at) {
    if (at->second > 0) keys.push_back(at->first);
  }
  return keys;
}

void ShardLengths::raise(SegmentKey key, std::uint64_t bytes) {
  if (bytes > of(key)) set(key, bytes);
}

void ShardLengths::lower(SegmentKey key, std::uint64_t bytes) {
  if (bytes < of(key)) set(key, bytes);
}

void ShardLengths::set(SegmentKey key, std::uint64_t bytes) {
  unsaved_ = true;
  if (bytes == in_node_file(key)) {
    changed_.erase(key);
  } else {
    changed_[key] = bytes;
  }
}

void ShardLengths::save() {
  if (unsaved_) unsaved_ = !save_lengths(disk_, shard_path_, changed_);
}

void ShardLengths::rewrite() {
  if (is_first_shard_) (void)save_lengths(disk_, node_path_, LengthTable(node_.begin(), node_.end()));
  unsaved_ = true;
  save();
}

}  // namespace walrus::storage
