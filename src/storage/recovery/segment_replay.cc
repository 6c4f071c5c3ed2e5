#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "storage/layout.h"
#include "storage/recovery/recovery.h"
#include "storage/segment/segment_index.h"
#include "storage/segment/segment_scan.h"

namespace walrus::storage {
namespace {

constexpr std::size_t kGatherBytes = 256 * limits::kKiB;
constexpr std::size_t kMaxQuarantined = 64 * limits::kMiB;
constexpr std::uint64_t kLargestHole = limits::kWalMaxLiveFiles * limits::kWalFileBytes;

Status remove_if_there(io::Disk& disk, const std::string& path) {
  const Status removed = disk.remove(path);
  if (!removed && removed.error().code == ErrorCode::kNotFound) return {};
  return removed;
}

/// Rewrites bytes that may be only in the page cache; see SegmentReplay::write_gathered().
Status write_again(io::File& file, std::uint64_t from, std::uint64_t to) {
  std::string bytes;
  for (; from < to; from += bytes.size()) {
    bytes.resize(std::min<std::uint64_t>(to - from, kGatherBytes));
    WALRUS_ASSIGN(const std::size_t read, file.read(from, bytes.data(), bytes.size()));
    WALRUS_TRY(file.write(from, std::string_view(bytes).substr(0, read)));
  }
  return {};
}

}  // namespace

SegmentReplay::SegmentReplay(io::Disk& disk, const std::string& directory, SegmentKey key, Offset base)
    : disk_(disk), directory_(directory), key_(key), base_(base), data_path_(layout::segment_log(directory, key)) {}

Status SegmentReplay::find_size(std::uint64_t position, bool lost_groups) {
  if (std::exchange(size_known_, true)) return {};
  auto file = disk_.open(data_path_, {.mode = io::OpenOptions::Mode::kRead}, nullptr);
  if (!file && file.error().code != ErrorCode::kNotFound) return fail(file.error());
  size_ = 0;
  if (file) {
    WALRUS_ASSIGN(size_, (*file)->size());
  }
  was_empty_ = size_ == 0;
  // Neither a file nor the WAL has the first batches: they were synced, and then the segment was removed.
  orphaned_ = was_empty_ && position > 0 && !lost_groups;
  return {};
}

Status SegmentReplay::add(std::uint64_t position, std::string_view batch, bool lost_groups) {
  WALRUS_TRY(find_size(position, lost_groups));
  if (position == 0) orphaned_ = false;  // a new replica: the WAL had no space to log the old one's removal
  if (orphaned_) return {};
  if (position > size_ && (!lost_groups || position - size_ > kLargestHole)) {
    return fail(ErrorCode::kCorrupt, fmt::format("{}: the log has a batch for position {}, but the file ends at {}",
                                                 data_path_, position, size_));
  }
  if (gathered_at_ + gathered_.size() != position || gathered_.size() + batch.size() > kGatherBytes) {
    WALRUS_TRY(write_gathered());
    gathered_at_ = position;
  }
  gathered_.append(batch);
  first_ = replayed_ ? std::min(first_, position) : position;
  end_ = std::max(end_, position + batch.size());
  size_ = std::max(size_, end_);
  replayed_ = true;
  return {};
}

Status SegmentReplay::add_reference(std::uint64_t position, bool lost_groups) {
  WALRUS_TRY(find_size(position, lost_groups));
  if (orphaned_ || lost_groups) return {};  // after lost groups nothing counts as a torn end
  if (position > size_ && was_empty_) {     // the run was synced, and then the segment was removed
    WALRUS_TRY(remove());
    return find_size(position, lost_groups);
  }
  if (position > size_) {
    return fail(ErrorCode::kCorrupt,
                fmt::format("{}: was synced up to position {}, but ends at {}", data_path_, position, size_));
  }
  if (size_ == 0) return {};
  code_probe<"recovery follows a reference to batches that bypassed the WAL">();
  // One WAL file can refer to gigabytes. The index names only synced batches, so the check can begin at its end.
  first_ = position;
  end_ = std::max(end_, position);
  replayed_ = referenced_ = true;
  return {};
}

Status SegmentReplay::write_gathered() {
  if (gathered_.empty()) return {};
  WALRUS_TRY(disk_.make_directories(layout::topic_directory(directory_, key_.partition)));
  WALRUS_ASSIGN(auto file, disk_.open(data_path_, {.mode = io::OpenOptions::Mode::kCreate}, nullptr));
  // Written even if the file seems to have the same bytes. After a failed sync, in the last process or in an earlier
  // recovery, only the page cache has them, and the next sync would succeed without writing them.
  WALRUS_TRY(file->write(gathered_at_, gathered_));
  written_ = true;
  std::string().swap(gathered_);  // assigning an empty string would keep the capacity
  return {};
}

Result<bool> SegmentReplay::truncate(std::uint64_t position, bool lost_groups) {
  WALRUS_TRY(find_size(position, lost_groups));
  // An empty file may have been cut already. The WAL then has its whole content, after the cut.
  if (position == 0) orphaned_ = false;
  if (orphaned_) return true;
  WALRUS_TRY(write_gathered());
  // No index entry may outlive the batch that it points to.
  WALRUS_TRY(remove_if_there(disk_, layout::segment_index(directory_, key_)));
  code_probe<"recovery repeats the cut of a segment">();
  truncated_ = true;
  if (position > size_) return false;
  if (size_ == 0) return true;
  WALRUS_ASSIGN(auto data_file, disk_.open(data_path_, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr));
  WALRUS_TRY(data_file->truncate(position));
  size_ = position;
  referenced_ = false;
  end_ = std::min(end_, position);
  first_ = replayed_ ? std::min(first_, position) : position;
  replayed_ = true;
  return true;
}

Status SegmentReplay::remove() {
  std::string().swap(gathered_);
  replayed_ = size_known_ = orphaned_ = truncated_ = referenced_ = false;
  size_ = end_ = 0;
  WALRUS_TRY(remove_if_there(disk_, data_path_));
  WALRUS_TRY(remove_if_there(disk_, layout::segment_index(directory_, key_)));
  return remove_if_there(disk_, layout::segment_suspect(directory_, key_));
}

Status SegmentReplay::finish(bool lost_groups, bool unsynced, RecoveryReport& report,
                             std::vector<std::string>* to_sync) {
  // Nothing was replayed to a file that is too short for the batches in the WAL.
  if (!replayed_) return lost_groups && size_ > 0 ? suspect_loss(report) : Status();
  // Disk::sync_together() reports the errors of only those writes that are made within it.
  const bool may_defer_sync = to_sync != nullptr && !written_ && !truncated_;
  WALRUS_TRY(write_gathered());
  WALRUS_ASSIGN(auto data_file, disk_.open(data_path_, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, data_file->size());

  SegmentIndex index(key_, base_, limits::kIndexIntervalBytes);
  const std::string index_path = layout::segment_index(directory_, key_);
  std::optional<IndexFooter> footer;
  const Result<std::string> old_index = disk_.read_file(index_path);
  if (old_index) footer = index.decode(*old_index);
  const bool complete = footer && footer->bytes == size;
  index.cut(first_ + 1);
  const IndexEntry start = index.last_before(first_);
  const auto note = [&](const BatchHeader& batch, std::uint64_t position) { index.note(batch, position); };
  WALRUS_ASSIGN(const ScanEnd scan, scan_batches(*data_file, {start.offset, start.position}, size, note));
  if (scan.unreadable) {
    WALRUS_TRY(data_file->sync());
    return walk_damage(*data_file, scan, size, report);
  }
  const bool may_have_run = referenced_ && !lost_groups;
  if (may_have_run) WALRUS_TRY(write_again(*data_file, end_, scan.end.position));
  if (!scan.damage.empty()) {
    const bool small = size - scan.end.position <= kMaxQuarantined;
    if (scan.end.position >= end_ && (unsynced || may_have_run)) {
      report.torn_bytes_cut += size - scan.end.position;
      WALRUS_TRY(data_file->truncate(scan.end.position));
    } else if (scan.end.position >= end_ && !lost_groups && small) {
      WALRUS_TRY(cut_tail(*data_file, scan.end.position, size, report));
    } else {
      WALRUS_TRY(walk_damage(*data_file, scan, size, report));
    }
  } else if (lost_groups && !complete) {
    WALRUS_TRY(mark_suspect(fmt::format("{}, from offset {}: lost groups of the log may have held more records",
                                        data_path_, scan.end.offset),
                            report));
  }
  const std::string new_index = index.encode_header() + index.encode_entries(0, index.entries().size());
  const bool same_index =
      old_index ? *old_index == new_index : old_index.error().code == ErrorCode::kNotFound && index.entries().empty();
  if (may_defer_sync && (complete || same_index)) {
    to_sync->push_back(data_path_);
    return {};
  }
  WALRUS_TRY(data_file->sync());  // an index names only synced batches
  if (complete) return {};
  WALRUS_ASSIGN(auto index_file, disk_.open(index_path, {.mode = io::OpenOptions::Mode::kCreate}, nullptr));
  WALRUS_TRY(index_file->truncate(0));
  WALRUS_TRY(index_file->write(0, new_index));
  return truncated_ ? index_file->sync() : Status();
}

Status SegmentReplay::cut_unsynced(RecoveryReport& report) {
  WALRUS_ASSIGN(auto data_file, disk_.open(data_path_, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, data_file->size());
  WALRUS_ASSIGN(const Offset base, first_offset(*data_file));
  SegmentIndex index(key_, base, limits::kIndexIntervalBytes);
  if (auto bytes = disk_.read_file(layout::segment_index(directory_, key_))) {
    const auto footer = index.decode(*bytes);
    if (footer && footer->bytes == size) return {};
  }
  // The index names only batches that were synced.
  const IndexEntry last = index.last_before(size);
  WALRUS_ASSIGN(const ScanEnd scan, scan_batches(*data_file, {last.offset, last.position}, size, {}));
  if (!scan.damage.empty() && !scan.unreadable) {
    report.torn_bytes_cut += size - scan.end.position;
    WALRUS_TRY(data_file->truncate(scan.end.position));
  }
  return data_file->sync();
}

Status SegmentReplay::suspect_loss(RecoveryReport& report) {
  WALRUS_ASSIGN(auto data_file, disk_.open(data_path_, {.mode = io::OpenOptions::Mode::kRead}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, data_file->size());
  WALRUS_ASSIGN(const Offset base, first_offset(*data_file));
  WALRUS_ASSIGN(const bool marked, disk_.exists(layout::segment_suspect(directory_, key_)));
  if (marked) return {};
  if (auto bytes = disk_.read_file(layout::segment_index(directory_, key_))) {
    const auto footer = SegmentIndex(key_, base, limits::kIndexIntervalBytes).decode(*bytes);
    if (footer && footer->bytes == size) return {};
  }
  return mark_suspect(fmt::format("{}: lost groups of the log may have held more records", data_path_), report);
}

/// Bytes after the last batch were never acknowledged: an acknowledged record would be in the WAL.
Status SegmentReplay::cut_tail(io::File& data_file, std::uint64_t from, std::uint64_t size, RecoveryReport& report) {
  std::string bytes(static_cast<std::size_t>(size - from), '\0');
  WALRUS_ASSIGN(const std::size_t read, data_file.read(from, bytes.data(), bytes.size()));
  bytes.resize(read);
  if (bytes.find_first_not_of('\0') != std::string::npos) {
    const std::string directory = layout::quarantine_directory(directory_);
    const std::string name = fmt::format("{}/topic_{}-segment_{}-at_{}", directory, key_.partition, key_.segment, from);
    WALRUS_TRY(disk_.make_directories(directory));
    WALRUS_TRY(disk_.replace_file(name, bytes));
    report.damage.push_back(
        fmt::format("{} at {}: {} bytes that are no batch, moved to {}", data_path_, from, bytes.size(), name));
  }
  report.torn_bytes_cut += bytes.size();
  return data_file.truncate(from);
}

/// Reports every damaged part of the file, from where the scan has stopped to the end.
Status SegmentReplay::walk_damage(io::File& data_file, ScanEnd scan, std::uint64_t size, RecoveryReport& report) {
  std::string why;
  while (!scan.damage.empty()) {
    const OffsetPosition damaged = scan.end;
    WALRUS_ASSIGN(const auto next, find_next_batch(data_file, damaged, size));
    why += fmt::format("{}{} at {} to {}, offsets {} to {}: {}", why.empty() ? "" : "; ", data_path_, damaged.position,
                       next ? next->position : size, damaged.offset,
                       next ? fmt::format("{}", next->offset.value() - 1) : std::string("the end"), scan.damage);
    if (!next) break;
    WALRUS_ASSIGN(scan, scan_batches(data_file, *next, size, {}));
  }
  return mark_suspect(why, report);
}

Status SegmentReplay::mark_suspect(const std::string& why, RecoveryReport& report) {
  report.damage.push_back(why + "; the segment is marked suspect and takes no appends");
  return disk_.replace_file(layout::segment_suspect(directory_, key_), why);
}

}  // namespace walrus::storage
