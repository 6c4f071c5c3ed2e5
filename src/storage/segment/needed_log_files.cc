#include "storage/segment/needed_log_files.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "base/limits.h"
#include "base/log.h"

namespace walrus::storage {
namespace {

/// A slow WAL waits this long for each segment before it has them synced, which bounds the rate of those syncs.
constexpr auto kSlowWalDelayPerSegment = std::chrono::milliseconds(100);

}  // namespace

/// Segments with data in the newest complete files are left to later calls: they may still get more, which the same
/// sync then covers. But after a burst the next call may be hours away, and small writes keep the WAL from being quiet.
void NeededLogFiles::on_file_complete(std::uint64_t file) {
  const std::uint64_t kept = worth_keeping();
  const std::uint64_t below = std::max(file + 1 - std::min(file + 1, kept), std::min(file + 1, wal_.erased_below()));
  if (below > 0) sync_below_(below);
  release();
  if (kept == 1 || stopped_) return slow_wal_.cancel();
  const io::Duration delay =
      std::max<io::Duration>(context_->options.wal_quiet_delay, kSlowWalDelayPerSegment * most_segments());
  slow_wal_ = context_->loop.after(delay, [this, file] { sync_below_(file); });
}

void NeededLogFiles::mark(const SegmentPtr& segment, std::uint64_t file) {
  if (!segment->flush_state().log_marks.add(file, segment->write_limit())) return;
  File& needed = files_[file];
  ++needed.segments;
  needed.to_sync.push_back(segment);
}

void NeededLogFiles::drop(LocalSegment& segment, std::uint64_t up_to) {
  segment.flush_state().log_marks.drop(up_to, [this](std::uint64_t file) { --files_.at(file).segments; });
}

std::vector<NeededLogFiles::SegmentPtr> NeededLogFiles::segments_in(std::uint64_t below) {
  std::vector<SegmentPtr> segments;
  for (auto& [number, file] : files_) {
    if (number >= below) break;
    // A file that the WAL still writes to may get more data of a segment while the segment is being synced.
    const bool complete = number < wal_.first_open_file();
    const std::vector<SegmentPtr> candidates = complete ? std::exchange(file.to_sync, {}) : file.to_sync;
    std::ranges::copy_if(candidates, std::back_inserter(segments), [number](const SegmentPtr& segment) {
      return segment->flush_state().log_marks.any_up_to(number);
    });
  }
  return segments;
}

std::size_t NeededLogFiles::most_segments() const {
  std::size_t segments = 0;
  for (const auto& [number, file] : files_) segments = std::max(segments, file.segments);
  return segments;
}

std::uint64_t NeededLogFiles::worth_keeping() const {
  const std::size_t segments = most_segments();
  const std::uint64_t worth = segments * context_->options.segment_worth_sync_bytes / context_->options.wal_file_bytes;
  return std::clamp<std::uint64_t>(worth, 1, limits::kWalMaxKeptFiles);
}

/// `unsynced_before` directories needed a sync when the last syncs of directories began.
void NeededLogFiles::release(std::size_t unsynced_before) {
  const std::uint64_t open = wal_.first_open_file();
  while (!files_.empty() && files_.begin()->first < open && files_.begin()->second.segments == 0) {
    files_.erase(files_.begin());
  }
  const std::uint64_t needed = first();
  if (needed <= released_below_ || syncs_directories_ || stopped_) return;
  // Directories that change as fast as they are synced would keep the files for ever. A few may block the loop.
  const std::size_t unsynced = context_->files.unsynced_directories().size();
  const bool keeps_changing = unsynced >= unsynced_before && unsynced <= FileCache::kDirectorySyncsAtOnce;
  if (unsynced > 0 && !keeps_changing) return sync_directories_first();
  if (const Status status = before_release(needed); !status) return keep_files(status.error());
  wal_.release_below(needed);
  released_below_ = needed;
}

/// Thousands of partitions may be new, and the loop has other work.
void NeededLogFiles::sync_directories_first() {
  syncs_directories_ = true;
  const std::size_t unsynced = context_->files.unsynced_directories().size();
  context_->files.sync_some_directories(context_->queue, [this, unsynced](const Status& synced) {
    syncs_directories_ = false;
    if (!synced) return keep_files(synced.error());
    release(unsynced);
  });
}

void NeededLogFiles::keep_files(const Error& error) {
  log::error("segment files: {}; the write-ahead log keeps its files", error.message());
  if (error.code == ErrorCode::kIo) context_->options.on_write_error(error);
}

Status NeededLogFiles::before_release(std::uint64_t number) {
  // The names of new segment files must be durable before the WAL forgets what is in them.
  WALRUS_TRY(context_->files.sync_directories());
  context_->lengths.save();
  WALRUS_TRY(context_->promises.before_release(number));
  wal_.witness().set_promise_files(context_->promises.files());
  return {};
}

std::uint64_t NeededLogFiles::first() const {
  const std::uint64_t open = wal_.first_open_file();
  return files_.empty() ? open : std::min(open, files_.begin()->first);
}

bool NeededLogFiles::none() const {
  return std::ranges::all_of(files_, [](const auto& file) { return file.second.segments == 0; });
}

}  // namespace walrus::storage
