#include "storage/offline_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <ranges>

#include "storage/inspect.h"
#include "storage/layout.h"
#include "storage/recovery/recovery.h"
#include "storage/segment/file_ends.h"
#include "storage/segment/segment_scan.h"
#include "storage/shard_store.h"
#include "storage/wal/wal_reader.h"

namespace walrus::storage {

Result<OfflineReader> OfflineReader::open(io::Disk& disk, const std::string& directory) {
  OfflineReader reader(disk, directory);
  WALRUS_ASSIGN(const Inspection found, inspect(disk, directory, {}));
  for (const SegmentInspection& segment : found.segments) reader.add_file(segment);
  for (const LogInspection& log : found.logs) {
    reader.damage_.insert(reader.damage_.end(), log.damage.begin(), log.damage.end());
    WALRUS_TRY(reader.read_wal(log.shard));
  }
  return reader;
}

Result<OfflineReader> OfflineReader::open_partition(io::Disk& disk, const std::string& directory,
                                                    PartitionId partition) {
  OfflineReader reader(disk, directory);
  reader.only_ = partition;
  WALRUS_ASSIGN(const auto keys, list_segments(disk, directory));
  for (const SegmentKey key : keys) {
    if (key.partition != partition) {
      reader.others_.insert(key);
      continue;
    }
    WALRUS_ASSIGN(const SegmentInspection segment, inspect_segment_file(disk, directory, key));
    reader.add_file(segment);
  }
  WALRUS_ASSIGN(const auto shards, list_wals(disk, directory));
  for (const std::uint64_t shard : shards) WALRUS_TRY(reader.read_wal(shard));
  return reader;
}

void OfflineReader::add_file(const SegmentInspection& segment) {
  // A power cut may leave holes in a file. If the file is damaged, all of the segment's batches in the WAL are used.
  segments_[segment.key] = {.file_size = segment.bytes,
                            .file_bytes = segment.bytes,
                            .file_end = segment.damage.empty() ? segment.end : Offset()};
}

Status OfflineReader::read_wal(std::uint64_t shard) {
  WALRUS_ASSIGN(const wal::Survey survey, wal::survey_shard(disk_, directory_, shard));
  return wal::replay(disk_, survey, wal::plan(survey), [this](const wal::EntryView& entry) -> Status {
    if (entry.header.kind == wal::EntryKind::kPromise) return {};
    if (only_ && entry.header.key.partition != *only_) {
      if (entry.header.kind == wal::EntryKind::kBatch) others_.insert(entry.header.key);
      if (entry.header.kind == wal::EntryKind::kRemove) others_.erase(entry.header.key);
      return {};
    }
    Parts& parts = segments_[entry.header.key];
    const std::uint64_t position = entry.header.kind == wal::EntryKind::kRemove ? 0 : entry.header.position;
    if (entry.header.kind == wal::EntryKind::kReference) {
      // A reference past the logged batches follows a sync of the file, which covers them.
      const auto last = parts.logged.rbegin();
      if (last != parts.logged.rend() && position > last->first + last->second.size() && position <= parts.file_size) {
        parts.logged.clear();
        parts.file_bytes = parts.file_size;
      }
      return {};
    }
    if (entry.header.kind == wal::EntryKind::kBatch) {
      WALRUS_ASSIGN(const BatchHeader header, parse_batch_header(entry.batch));
      if (header.base_offset < parts.file_end) return {};
      parts.logged[position] = SharedBytes::copy_of(entry.batch);
    } else {
      parts.logged.erase(parts.logged.lower_bound(position), parts.logged.end());
      parts.file_end = Offset();
    }
    parts.file_bytes = std::min(parts.file_bytes, position);
    return {};
  });
}

std::vector<SegmentKey> OfflineReader::segments() const {
  const auto keys = std::views::keys(segments_);
  return {keys.begin(), keys.end()};
}

Status OfflineReader::read(SegmentKey key, const Visit& visit) {
  const Parts& parts = segments_.at(key);
  if (parts.file_bytes > 0) WALRUS_TRY(read_file(layout::segment_log(directory_, key), parts.file_bytes, visit));
  for (const auto& [position, batch] : parts.logged) WALRUS_TRY(visit(batch));
  return {};
}

Result<std::vector<std::string>> OfflineReader::read_loose_file(io::Disk& disk, const std::string& path,
                                                                const Visit& visit) {
  WALRUS_ASSIGN(const auto file, disk.open(path, {}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, file->size());
  OfflineReader reader(disk, {});
  WALRUS_TRY(reader.read_file(path, size, visit));
  return std::move(reader.damage_);
}

Status OfflineReader::read_file(const std::string& path, std::uint64_t size, const Visit& visit) {
  WALRUS_ASSIGN(const auto file, disk_.open(path, {}, nullptr));
  WALRUS_ASSIGN(const Offset base, read_base(disk_, *file, path));
  Status visited;
  const auto on_batch = [&](const BatchHeader& header, std::uint64_t position) {
    if (!visited) return;
    std::string batch(header.size, '\0');
    const auto got = file->read(position, batch.data(), batch.size());
    visited = got ? visit(SharedBytes(std::move(batch))) : fail(got.error());
  };
  for (std::optional<OffsetPosition> from = OffsetPosition{base, 0}; from && visited;) {
    WALRUS_ASSIGN(const ScanEnd scan, scan_batches(*file, *from, size, on_batch));
    if (scan.damage.empty()) break;
    damage_.push_back(
        fmt::format("{} at {}, from offset {}: {}", path, scan.end.position, scan.end.offset, scan.damage));
    WALRUS_ASSIGN(from, find_next_batch(*file, scan.end, size));
  }
  return visited;
}

}  // namespace walrus::storage
