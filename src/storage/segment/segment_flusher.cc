#include "storage/segment/segment_flusher.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "base/log.h"

namespace walrus::storage {
namespace {

/// A segment occupies whole blocks for its two files and their directory.
constexpr std::uint64_t kSegmentBlocksBytes = 3 * limits::kDirectAlignment;
/// Inodes for a segment's file and its directory. An index file is created only while there is space.
constexpr std::uint64_t kSegmentInodes = 2;
constexpr auto kSealedDelay = std::chrono::seconds(2);
constexpr auto kSealedPause = std::chrono::milliseconds(20);

/// The segment's file lacks at most one index interval, and has no other write, sync or cut pending.
bool needs_only_small_write(LocalSegment& segment) {
  const FlushState& state = segment.flush_state();
  if (state.forgotten || state.writing == FlushState::Work::kRunning || state.syncing != FlushState::Work::kIdle) {
    return false;
  }
  if (segment.file_failed() || segment.cutting() || segment.cut_unsynced()) return false;
  return segment.synced().position == segment.written().position && segment.unwritten() > 0 &&
         segment.unwritten() <= limits::kIndexIntervalBytes;
}

}  // namespace

SegmentFlusher::SegmentFlusher(std::shared_ptr<SegmentContext> context, WalWriter& wal)
    : context_(std::move(context)),
      wal_(wal),
      space_(context_->options.volume),
      log_files_(context_, wal, [this](std::uint64_t below) { sync_what_is_in(below); }) {}

void SegmentFlusher::on_durable(const SegmentPtr& segment, std::uint64_t file, std::uint64_t bytes) {
  FlushState& state = segment->flush_state();
  state.last_wal_file = file;
  // The batch of a run may be written already, or even synced.
  const std::uint64_t unwritten = segment->unwritten();
  bytes = std::min(bytes, unwritten);
  state.unwritten += bytes;
  unwritten_bytes_ += bytes;
  if (unwritten > 0 || segment->synced().position < segment->durable().position) log_files_.mark(segment, file);
  if (!state.waiting) state.waiting = waiting_.insert(waiting_.end(), segment);
  if (segment->sealed() && segment->durable_end() == segment->end()) {
    want_sync(segment);
  } else if (unwritten >= context_->options.segment_write_bytes) {
    want_write(segment);
  }
  if (unwritten_bytes_ > context_->options.max_unwritten_bytes) write_oldest();
}

void SegmentFlusher::on_truncated(const SegmentPtr& segment, std::uint64_t file) {
  log_files_.mark(segment, file);
  want_sync(segment);
}

/// Starts the write of the segment that has waited longest. Each batch beyond max_unwritten_bytes starts one more.
void SegmentFlusher::write_oldest() {
  while (!waiting_.empty()) {
    const SegmentPtr segment = std::move(waiting_.front());
    waiting_.pop_front();
    segment->flush_state().waiting.reset();
    if (segment->unwritten() > 0) return want_write(segment);
  }
}

void SegmentFlusher::on_quiet() {
  context_->buffers->clear();
  sync_what_is_in(std::numeric_limits<std::uint64_t>::max());
  log_files_.release();
}

void SegmentFlusher::sync_what_is_in(std::uint64_t below) {
  for (const SegmentPtr& segment : log_files_.segments_in(below)) want_sync(segment);
}

void SegmentFlusher::want_write(const SegmentPtr& segment) {
  FlushState& state = segment->flush_state();
  if (state.forgotten) return;
  state.write_goal = segment->write_limit();
  enqueue_write(segment);
  run();
}

void SegmentFlusher::want_sync(const SegmentPtr& segment) {
  FlushState& state = segment->flush_state();
  if (state.forgotten) return;
  state.sync_goal = state.write_goal = segment->write_limit();
  enqueue_write(segment);
  enqueue_sync(segment);
  run();
}

void SegmentFlusher::write_run(const SegmentPtr& segment, std::uint64_t end) {
  segment->flush_state().run_end = end;
  log_files_.mark(segment, segment->flush_state().reference_file);
  want_sync(segment);
}

void SegmentFlusher::no_longer_deferred(std::uint64_t bytes, bool of_copy) {
  const bool was_behind = behind();
  deferred_bytes_ -= bytes;
  if (!of_copy) awaited_bytes_ -= bytes;
  if (was_behind && !behind() && caught_up_) caught_up_();
}

void SegmentFlusher::on_sealed(const SegmentPtr& segment) {
  const bool busy = !sealed_.empty() || to_write_.size() + to_sync_.size() >= limits::kSegmentFlushesInFlight;
  if (!busy || segment->bytes() == 0 || sealed_.size() >= limits::kMaxClusterPartitions) return want_sync(segment);
  if (sealed_.empty()) sealed_pause_ = context_->loop.after(kSealedDelay, [this] { sync_some_sealed(); });
  sealed_.push_back(segment);
}

void SegmentFlusher::sync_some_sealed() {
  for (std::size_t i = 0; i < limits::kSegmentFlushesInFlight && !sealed_.empty(); ++i) {
    const SegmentPtr segment = std::move(sealed_.front());
    sealed_.pop_front();
    want_sync(segment);
  }
  if (!sealed_.empty()) sealed_pause_ = context_->loop.after(kSealedPause, [this] { sync_some_sealed(); });
}

void SegmentFlusher::enqueue_write(const SegmentPtr& segment) {
  FlushState& state = segment->flush_state();
  const bool more = !segment->cutting() && segment->written().position < state.write_goal;
  if (state.writing != FlushState::Work::kIdle || !(more || segment->cut_due())) return;
  state.writing = FlushState::Work::kQueued;
  to_write_.push_back(segment);
}

/// Does nothing while a write or a cut has to come first: on_written() calls it again.
void SegmentFlusher::enqueue_sync(const SegmentPtr& segment) {
  FlushState& state = segment->flush_state();
  const bool written = segment->written().position >= state.sync_goal;
  const bool wanted =
      segment->synced().position < state.sync_goal || segment->wants_footer() || segment->cut_unsynced();
  if (state.syncing != FlushState::Work::kIdle || !written || !wanted || segment->cutting()) return;
  state.syncing = FlushState::Work::kQueued;
  to_sync_.push_back(segment);
}

/// How much may be in flight without a turn in the disk's scheduler. It grows with the backlog, so that the writers
/// slow down gradually, long before admit() refuses them.
std::uint64_t SegmentFlusher::urgent_bytes() const {
  if (awaited_bytes_ > 0 || !when_flushed_.empty() || context_->files.at_limit()) return UINT64_MAX;
  const EngineOptions& options = context_->options;
  const std::uint64_t usual = std::min(waiting_.size() * options.segment_write_bytes, options.max_unwritten_bytes);
  const std::uint64_t files = wal_.first_open_file() - log_files_.first();
  const std::uint64_t overdue_files = files - std::min(files, log_files_.worth_keeping() + 1);
  return (unwritten_bytes_ - std::min(unwritten_bytes_, usual)) / 2 + overdue_files * limits::kMiB;
}

void SegmentFlusher::run() {
  context_->queue.set_urgent_flush_bytes(urgent_bytes());
  const auto may_write = [this] {
    // At the limit of open files, syncs go first: a sync lets a file be closed, while writes open more.
    const bool files_to_come = syncing_ > 0 || !to_sync_.empty();
    return writing_ < limits::kSegmentFlushesInFlight && !(files_to_come && context_->files.at_limit());
  };
  while (!to_write_.empty() && may_write()) {
    const SegmentPtr segment = std::move(to_write_.front());
    to_write_.pop_front();
    segment->flush_state().writing = FlushState::Work::kRunning;
    ++writing_;
    write(segment);
  }
  while (syncing_ < limits::kSegmentFlushesInFlight && !to_sync_.empty()) {
    const SegmentPtr segment = std::move(to_sync_.front());
    to_sync_.pop_front();
    segment->flush_state().syncing = FlushState::Work::kRunning;
    ++syncing_;
    sync(segment);
  }
  if (progress_) progress_();
}

void SegmentFlusher::write(const SegmentPtr& segment) {
  segment->write_some([this, segment](Result<std::uint64_t> bytes) { on_written(segment, std::move(bytes)); });
}

void SegmentFlusher::on_written(const SegmentPtr& segment, Result<std::uint64_t> bytes) {
  FlushState& state = segment->flush_state();
  if (bytes && !state.forgotten) {
    if (*bytes > 0) owes_no_file(*segment);
    no_longer_unwritten(*segment, *bytes);
    if (stalled_.empty()) no_space_.reset();
    if (!segment->cutting() && segment->written().position < state.write_goal) return write(segment);
  }
  state.writing = FlushState::Work::kIdle;
  --writing_;
  if (!bytes) {
    fail(segment, bytes.error());
    const bool gone = bytes.error().code == ErrorCode::kNotFound && !state.forgotten;
    if (gone) release_wal_of(segment);
  } else if (!state.forgotten) {
    // The segment's file stays open until the next sync.
    const bool much = segment->written().position - segment->synced().position >= limits::kSegmentSyncBytes;
    if (context_->files.at_limit() && few_files_.due("files", context_->loop.now())) {
      log::warn(
          "more segments are being written than may have their files open, so each write is synced; raise the "
          "limit of open files (ulimit -n, LimitNOFILE) to four times the active partitions");
    }
    if (much || context_->files.at_limit()) state.sync_goal = segment->written().position;
    drop_synced_marks(*segment);
    enqueue_write(segment);
    enqueue_sync(segment);
  }
  // While callers wait, no batch becomes durable, and so on_durable() does not write the rest.
  if (!no_space_ && unwritten_bytes_ > context_->options.max_unwritten_bytes) write_oldest();
  run();
  finish_flush_all();
}

void SegmentFlusher::no_longer_unwritten(LocalSegment& segment, std::uint64_t bytes) {
  std::uint64_t& unwritten = segment.flush_state().unwritten;
  bytes = std::min(bytes, unwritten);
  const bool was_behind = behind();
  unwritten -= bytes;
  unwritten_bytes_ -= bytes;
  if (unwritten_bytes_ == 0) space_.settle(owed_space());
  if (was_behind && !behind() && caught_up_) caught_up_();
}

void SegmentFlusher::sync(const SegmentPtr& segment) {
  segment->sync([this, segment](Status status) { on_synced(segment, std::move(status)); });
}

void SegmentFlusher::on_synced(const SegmentPtr& segment, Status status) {
  if (segment->flush_state().forgotten) return finish_sync(segment);
  if (!status) {
    // A full disk is as bad here as any other failure: the written data may be gone.
    const bool is_gone = status.error().code == ErrorCode::kNotFound;
    fail(segment, is_gone ? status.error() : Error{ErrorCode::kIo, status.error().message()});
    // The file is gone, and the WAL has too little of it to restore it. on_written() also releases the WAL then.
    if (is_gone) release_wal_of(segment);
    return finish_sync(segment);
  }
  drop_synced_marks(*segment);
  if (!segment->wants_footer()) return finish_sync(segment);
  segment->write_footer([this, segment](const Status&) { finish_sync(segment); });
}

void SegmentFlusher::finish_sync(const SegmentPtr& segment) {
  segment->flush_state().syncing = FlushState::Work::kIdle;
  --syncing_;
  if (!segment->file_failed() && !segment->flush_state().forgotten) {
    enqueue_write(segment);
    enqueue_sync(segment);
  }
  run();
  finish_flush_all();
}

void SegmentFlusher::fail(const SegmentPtr& segment, const Error& error) {
  if (segment->flush_state().forgotten) return;
  if (flush_result_) flush_result_ = walrus::fail(error);
  if (error.code == ErrorCode::kIo || error.code == ErrorCode::kDiskFull) context_->options.on_write_error(error);
  // A lack of space or of file descriptors is temporary, and nothing was written. Other errors poison the segment.
  if (error.code != ErrorCode::kDiskFull && error.code != ErrorCode::kOverloaded) {
    no_longer_unwritten(*segment, segment->flush_state().unwritten);  // it will never be written
    segment->poison(error);
    segment->notify();
    return;
  }
  if (!no_space_) log::error("segment files: {}; the next appends try again", error.message());
  const bool was_behind = behind();
  no_space_ = Error{error.code == ErrorCode::kOverloaded ? ErrorCode::kIo : error.code, error.detail};
  next_attempt_ = context_->loop.now() + limits::kStorageRetryInterval;
  stalled_.push_back(segment);
  if (was_behind && caught_up_) caught_up_();
}

/// Releases the WAL's copy of data that is synced in the segment's file. While a cut is not done or not synced, the WAL
/// is still needed.
void SegmentFlusher::drop_synced_marks(LocalSegment& segment) {
  if (segment.cutting() || segment.cut_unsynced()) return;
  log_files_.drop(segment, segment.synced().position);
  log_files_.release();
}

void SegmentFlusher::forget(const SegmentPtr& segment) {
  FlushState& state = segment->flush_state();
  owes_no_file(*segment);
  no_longer_unwritten(*segment, state.unwritten);
  state.forgotten = true;
  state.write_goal = state.sync_goal = 0;
  std::erase(stalled_, segment);
  if (state.waiting) waiting_.erase(*std::exchange(state.waiting, std::nullopt));
}

void SegmentFlusher::release_wal_of(const SegmentPtr& segment) {
  log_files_.drop(*segment, std::numeric_limits<std::uint64_t>::max());
  log_files_.release();
}

Space SegmentFlusher::owed_space() const {
  const std::uint64_t blocks = unwritten_bytes_ > 0 ? waiting_.size() * kSegmentBlocksBytes : 0;
  return {.bytes = 2 * (wal_.in_flight_bytes() + deferred_bytes_) + unwritten_bytes_ + blocks,
          .inodes = owed_files_ * kSegmentInodes};
}

MemoryAmounts SegmentFlusher::memory() const {
  MemoryAmounts used{.wal_queue = wal_.memory_bytes(), .unwritten = unwritten_bytes_ + deferred_bytes_};
  for (const SegmentPtr& segment : waiting_) used.unwritten += segment->tail().overhead_bytes();
  return used;
}

void SegmentFlusher::owes_no_file(LocalSegment& segment) {
  if (std::exchange(segment.flush_state().owes_file, false)) --owed_files_;
}

Status SegmentFlusher::admit(LocalSegment& segment, std::uint64_t bytes, SpaceUse use) {
  if (no_space_) (void)retry();
  const bool needs_file = !segment.flush_state().owes_file && segment.end() == segment.base();
  Space needed{.bytes = 2 * bytes};  // in the WAL, and in the segment's file
  if (needs_file) needed = {needed.bytes + kSegmentBlocksBytes, kSegmentInodes};
  // Without inodes no segment takes records: its roll would need some.
  if (!space_.take(needed)) WALRUS_TRY(space_.renew(owed_space(), {needed.bytes, kSegmentInodes}, use));
  if (needs_file) {
    segment.flush_state().owes_file = true;
    ++owed_files_;
  }
  if (unwritten_bytes_ + deferred_bytes_ <= context_->options.max_unwritten_stalled_bytes) return {};
  if (no_space_) return walrus::fail(*no_space_);
  return walrus::fail(ErrorCode::kOverloaded, "too much data waits to be written to segment files");
}

Status SegmentFlusher::retry() {
  if (stalled_.empty() && writing_ == 0 && to_write_.empty()) no_space_.reset();  // the stalled segments were removed
  if (!no_space_) return {};
  const Error error = *no_space_;
  if (context_->loop.now() >= next_attempt_) {
    for (const SegmentPtr& segment : std::exchange(stalled_, {})) enqueue_write(segment);
    run();
  }
  return walrus::fail(error);
}

/// Writes the segments that lack little, and syncs them together: that saves two syncs for each of thousands of
/// segments. What fails here is written again in the usual way, which reports the error.
void SegmentFlusher::flush_small_together() {
  std::vector<SegmentPtr> small;
  std::ranges::copy_if(waiting_, std::back_inserter(small),
                       [](const SegmentPtr& one) { return needs_only_small_write(*one); });
  const auto& directories = context_->files.unsynced_directories();
  if (small.size() + directories.size() < context_->options.min_synced_together) return;
  std::vector<SegmentPtr> written;
  const Status synced = context_->disk.sync_together(context_->directory, [&] {
    io::Disk::Changed changed;
    for (const SegmentPtr& segment : small) {
      auto path = segment->write_now();
      if (!path) break;
      changed.files.push_back(*std::move(path));
      written.push_back(segment);
    }
    changed.directories.assign(directories.begin(), directories.end());
    return changed;
  });
  if (!synced) return log::warn("segment files: {}; they are written again one by one", synced.error().message());
  context_->files.on_directories_synced();
  for (const SegmentPtr& segment : written) {
    owes_no_file(*segment);
    no_longer_unwritten(*segment, segment->unwritten());
    segment->on_synced_together();
    segment->flush_state().writing = FlushState::Work::kIdle;
    log_files_.drop(*segment, segment->synced().position);
    enqueue_sync(segment);  // for the footer of a sealed segment
  }
  std::erase_if(to_write_, [](const SegmentPtr& one) { return one->flush_state().writing == FlushState::Work::kIdle; });
}

void SegmentFlusher::flush_all(io::Done done) {
  flush_small_together();
  for (const SegmentPtr& segment : std::exchange(sealed_, {})) want_sync(segment);
  when_flushed_.push_back(std::move(done));
  flush_result_ = {};
  sync_what_is_in(std::numeric_limits<std::uint64_t>::max());
  for (const SegmentPtr& segment : std::exchange(stalled_, {})) enqueue_write(segment);
  run();
  finish_flush_all();
}

void SegmentFlusher::finish_flush_all() {
  if (when_flushed_.empty() || writing_ > 0 || syncing_ > 0 || !to_write_.empty() || !to_sync_.empty()) return;
  for (io::Done& done : std::exchange(when_flushed_, {})) done(flush_result_);
}

}  // namespace walrus::storage
