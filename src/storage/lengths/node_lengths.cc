#include "storage/lengths/node_lengths.h"

#include <algorithm>
#include <utility>

#include "storage/layout.h"

namespace walrus::storage {

Status NodeLengths::load(std::span<const std::uint64_t> shards, std::vector<std::string>& damage) {
  WALRUS_TRY(take(layout::node_lengths(directory_), damage));
  saved_ = table_;
  for (const std::uint64_t shard : shards) WALRUS_TRY(take(layout::shard_lengths(directory_, shard), damage));
  return {};
}

Status NodeLengths::take(const std::string& path, std::vector<std::string>& damage) {
  const auto read = read_lengths(disk_, path);
  if (!read && read.error().code != ErrorCode::kCorrupt) return fail(read.error());
  if (!read) {
    damage.push_back(read.error().detail + "; the segments that it names count as they are");
    damaged_.push_back(path);
    return {};
  }
  for (const auto& [key, bytes] : *read) {
    if (bytes == 0) table_.erase(key);
    if (bytes > 0) table_[key] = bytes;
  }
  return {};
}

void NodeLengths::note(const wal::EntryView& entry) {
  const wal::EntryHeader& header = entry.header;
  const auto known = table_.find(header.key);
  std::uint64_t bytes = known == table_.end() ? 0 : known->second;
  switch (header.kind) {
    case wal::EntryKind::kBatch:
    case wal::EntryKind::kReference:
      bytes = std::max(bytes, header.position + entry.batch.size());
      break;
    case wal::EntryKind::kTruncate:
      bytes = std::min(bytes, header.position);
      break;
    case wal::EntryKind::kRemove:
      bytes = 0;
      break;
    case wal::EntryKind::kPromise:
      return;
  }
  if (bytes == 0) table_.erase(header.key);
  if (bytes > 0) table_.insert_or_assign(known, header.key, bytes);
}

bool NodeLengths::any_file_is_short() const {
  return std::ranges::any_of(table_, [this](const auto& length) {
    const auto file = disk_.open(layout::segment_log(directory_, length.first), {}, nullptr);
    return !file || (*file)->size().value_or(0) < length.second;
  });
}

Status NodeLengths::save(std::uint64_t shard) {
  for (const std::string& path : std::exchange(damaged_, {})) WALRUS_TRY(disk_.remove(path));
  if (table_ != saved_) {
    const Status saved = save_lengths(disk_, layout::node_lengths(directory_), table_);
    if (!saved) return saved.error().code == ErrorCode::kDiskFull ? Status() : saved;
    saved_ = table_;
  }
  const Status removed = disk_.remove(layout::shard_lengths(directory_, shard));
  if (!removed) return removed.error().code == ErrorCode::kNotFound ? Status() : removed;
  return disk_.sync_directory(layout::shard_directory(directory_, shard));
}

}  // namespace walrus::storage
