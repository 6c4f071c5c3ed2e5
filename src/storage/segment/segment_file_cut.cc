#include <fmt/core.h>

#include <algorithm>

#include "base/assert.h"
#include "storage/layout.h"
#include "storage/segment/content_hash.h"
#include "storage/segment/segment_file.h"

namespace walrus::storage {

Result<SegmentEnd> SegmentFile::find_end(Offset end) {
  WALRUS_TRY(load_index_now());
  const IndexEntry entry = index_.find(end);
  SegmentEnd cut{.location = {entry.offset, entry.position}, .hash = entry.hash, .latest_ms = entry.max_timestamp_ms};
  WALRUS_ASSIGN(const auto data_file, context_->files.open(data_path_));
  const std::uint64_t limit = std::min(index_.position_after(end), written_.position);
  WALRUS_ASSIGN(const ScanEnd scan, scan_batches(*data_file, cut.location, limit,
                                                 [&cut, end](const BatchHeader& batch, std::uint64_t position) {
                                                   if (cut.location.offset >= end) return;
                                                   cut = {.location = {batch.end_offset(), position + batch.size},
                                                          .hash = extend_hash(cut.hash, batch),
                                                          .latest_ms = std::max(cut.latest_ms, batch.max_timestamp_ms)};
                                                 }));
  if (cut.location.offset == end) return cut;
  if (!scan.damage.empty()) return fail(ErrorCode::kCorrupt, position_text(scan.end.position) + ": " + scan.damage);
  return fail(ErrorCode::kInvalidArgument, fmt::format("{}: no batch ends with offset {}", data_path_, end));
}

Status SegmentFile::cut(OffsetPosition to) {
  WALRUS_ASSERT(!appending_);
  if (failure_) return fail(*failure_);
  if (Status loaded = continue_index(); !loaded) {
    failure_ = loaded.error();
    return loaded;
  }
  if (to.position >= written_.position) {
    cut_unsynced_ |= dirty_ != nullptr;  // a write that found no space may have been cut off here, which needs a sync
    return {};
  }
  Status status = cut_files(to);
  if (!status) failure_ = status.error();
  return status;
}

/// The index file is deleted first: no entry may outlive the batch that it points to.
Status SegmentFile::cut_files(OffsetPosition to) {
  context_->lengths.lower(key_, to.position);
  context_->files.forget(index_path_);
  if (const Status removed = context_->disk.remove(index_path_); removed) {
    context_->files.needs_sync(layout::topic_directory(context_->directory, key_.partition));
  } else if (removed.error().code != ErrorCode::kNotFound) {
    return removed;
  }
  index_saved_ = 0;
  WALRUS_ASSIGN(dirty_, context_->files.open(data_path_));
  WALRUS_TRY(dirty_->truncate(to.position));
  written_ = to;
  synced_ = {base_, 0};
  cut_unsynced_ = true;
  read_ends_ = {};
  context_->surveys.forget(data_path_);
  ++content_id_;
  index_.cut(to.position);
  const IndexEntry last = index_.last_before(to.position);
  const auto note = [this](const BatchHeader& batch, std::uint64_t position) { index_.note(batch, position); };
  WALRUS_ASSIGN(const ScanEnd scan, scan_batches(*dirty_, {last.offset, last.position}, to.position, note));
  if (!scan.damage.empty()) return fail(ErrorCode::kCorrupt, position_text(scan.end.position) + ": " + scan.damage);
  return {};
}

}  // namespace walrus::storage
