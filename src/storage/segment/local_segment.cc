#include "storage/segment/local_segment.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "storage/layout.h"
#include "storage/segment/content_hash.h"
#include "storage/segment/damaged_file.h"
#include "storage/segment/index_mending.h"
#include "storage/segment/lost_records.h"
#include "storage/segment/segment_flusher.h"
#include "storage/segment/segment_read.h"
#include "storage/segment/time_search.h"
#include "storage/segment/wal_bypass.h"

namespace walrus::storage {

LocalSegment::LocalSegment(std::shared_ptr<SegmentContext> context, WalBypass& bypass, SegmentFlusher& flusher,
                           SegmentKey key, Offset base)
    : context_(std::move(context)),
      bypass_(bypass),
      flusher_(flusher),
      key_(key),
      base_(base),
      end_{.location = {base, 0}},
      durable_{base, 0},
      file_(std::make_shared<SegmentFile>(context_, key, base)),
      sync_(context_->options.sync),
      weak_durable_end_(base) {}

Status LocalSegment::open() {
  auto opened = file_->open();
  if (opened && opened->damage.empty() && !opened->sealed) {
    opened->damage = find_lost_records(*context_, key_, opened->end);
  }
  if (opened ? !opened->damage.empty() : is_fault_of_file(opened.error())) context_->options.on_read_error(key_);
  if (!opened) return fail(opened.error());
  const SegmentFile::Found& found = *opened;
  durable_ = found.end;
  end_ = {.location = found.end, .hash = found.hash};
  if (found.times) {
    first_ms_ = found.times->first_ms;
    end_.latest_ms = found.times->latest_ms;
  }
  seal_ = found.sealed ? Seal::kIndexed : Seal::kOpen;
  logged_ = found.end.offset > base_;
  damaged_ = !found.damage.empty();
  if (!damaged_) context_->lengths.lower(key_, found.sealed ? 0 : found.end.position);
  if (!damaged_ && !found.sealed) context_->lengths.raise(key_, found.end.position);
  const auto promise = context_->promises.look_up(key_);
  promised_ = promise.epoch;
  std::string why = found.damage;
  // A sealed segment accepts no appends, so its promises do not matter any more.
  if (context_->options.fenced && !damaged_ && !sealed() && promise.lost &&
      !context_->options.is_newer_than_loss(key_)) {
    why = "the promises of this replica were lost with a damaged file";
  }
  status_ = {};
  if (!why.empty()) {
    status_ = fail(ErrorCode::kCorrupt, why);
    log::error("topic {} segment {}: {}", PartitionNames::of(key_.partition), key_.segment, why);
  }
  return {};
}

Status LocalSegment::append(SharedBytes batch) {
  if (closed_) return fail(*closed_);
  if (!status_) return status_;
  if (sealed()) return fail(ErrorCode::kConflict, "segment is sealed");
  if (!context_->takes_appends) return context_->takes_appends;
  WALRUS_ASSIGN(const BatchHeader header, check_batch(batch.view()));
  if (header.base_offset != end()) {
    return fail(ErrorCode::kGap,
                fmt::format("the batch begins with offset {}, the segment ends at {}", header.base_offset, end()));
  }
  const SpaceUse use = header.control() && space_use_ != SpaceUse::kCompaction ? SpaceUse::kMarkers : space_use_;
  if (!vital_) WALRUS_TRY(flusher_.admit(*this, header.size, use));
  const SyncPolicy sync = header.transactional() ? SyncPolicy() : sync_;
  WALRUS_TRY(bypass_.append({shared_from_this(), wal::EntryKind::kBatch, key_, base_, end_.location.position, batch,
                             sync, header.last_offset_delta + 1, vital_}));
  logged_ = true;
  const std::string_view bytes = batch.view();
  tail_.add(end_, std::move(batch));
  if (end_.location.position == 0) first_ms_ = header.first_timestamp_ms;
  end_ = {.location = {header.end_offset(), end_.location.position + header.size},
          .hash = extend_hash(end_.hash, header),
          .latest_ms = std::max(end_.latest_ms, header.max_timestamp_ms)};
  if (header.transactional()) transactional_end_ = end();
  if (!sync_.always() && context_->options.sync.always() && transactional_end_ <= durable_.offset) count_as_durable();
  if (context_->observer != nullptr && !is_copy()) context_->observer->on_append(key_, base_, header, bytes);
  return {};
}

/// The watcher runs after append() has returned, once for all appends of a turn.
void LocalSegment::count_as_durable() {
  weak_durable_end_ = end();
  notify_later();
}

void LocalSegment::notify_later() {
  if (std::exchange(notify_posted_, true)) return;
  context_->loop.post([self = shared_from_this()] {
    self->notify_posted_ = false;
    self->notify();
  });
}

/// A segment that has failed still makes promises: they say what it will not accept.
void LocalSegment::promise(Epoch epoch, io::Done done) {
  if (closed_) return done(fail(*closed_));
  const Epoch highest = std::max(epoch, promised());
  const Status logged =
      bypass_.append({shared_from_this(), wal::EntryKind::kPromise, key_, base_, highest.value(), SharedBytes()});
  if (!logged) return done(logged);
  logged_ = true;
  context_->promises.promise(key_, highest);
  promised_ = highest;
  callbacks_.push_back(std::move(done));
}

io::Done LocalSegment::take_callback() {
  WALRUS_ASSERT(!callbacks_.empty());
  io::Done callback = std::move(callbacks_.front());
  callbacks_.erase(callbacks_.begin());
  return callback;
}

std::optional<std::uint64_t> LocalSegment::hash_at(Offset offset) const {
  if (offset == end()) return end_.hash;
  if (offset == base_) return 0;
  const SegmentEnd* known = tail_.find(offset);  // the tail has all batches from durable_end() on
  if (known == nullptr) return std::nullopt;
  return known->hash;
}

std::optional<TimeRange> LocalSegment::times() const {
  if (end_.location.position == 0) return std::nullopt;
  return TimeRange{first_ms_, end_.latest_ms};
}

void LocalSegment::notify() {
  if (closed_) return;
  end_catch_up();
  const auto self = shared_from_this();  // the watcher may remove the segment
  if (!watcher_.run()) notify_later();
}

bool LocalSegment::on_durable(const WalEntry& entry) {
  if (!status_) return false;  // callers were told that the outcome is unknown, and it stays unknown
  if (cuts_.cover(entry.end_position() - 1)) return false;  // truncate() has cut it off since
  WALRUS_ASSERT(entry.offsets > 0 && (entry.position == durable_.position || entry.kind == wal::EntryKind::kReference));
  durable_ = {durable_.offset + entry.offsets, entry.end_position()};
  WALRUS_ASSERT(durable_.offset <= end());
  if (durable_.position <= flush_state_.run_end && unwritten() == 0) tail_.drop_before(durable_.position);
  return true;
}

void LocalSegment::poison(Error error) {
  if (!status_) return;
  status_ = fail(ErrorCode::kPoisoned, error.message());
  log::error("topic {} segment {}: no more appends after offset {}: {}", PartitionNames::of(key_.partition),
             key_.segment, durable_.offset, error.message());
}

void LocalSegment::close(Error reason) {
  closed_ = std::move(reason);
  watch({});
  end_catch_up();
}

void LocalSegment::when_caught_up(std::uint64_t max_bytes, io::Task done) {
  catch_up_.reset();
  if (has_caught_up(max_bytes)) return done();
  catch_up_ = std::make_unique<CatchUp>(max_bytes, std::move(done));
}

/// The flusher leaves less than segment_write_bytes unwritten for as long as it likes.
bool LocalSegment::has_caught_up(std::uint64_t max_bytes) const {
  if (closed_ || !status_) return true;
  return end_.location.position - durable_.position <= max_bytes &&
         unwritten() < max_bytes + context_->options.segment_write_bytes;
}

void LocalSegment::end_catch_up() {
  if (!catch_up_ || !has_caught_up(catch_up_->max_bytes) || context_->gone) return;
  context_->loop.post([context = context_, ended = std::move(catch_up_)] {
    if (!context->gone) ended->done();
  });
}

void LocalSegment::read_for(ReadPurpose purpose, Offset from, Offset limit, std::size_t max_bytes, BatchesDone done) {
  if (from < base_ || (limit > end() && !damaged_)) {
    return done(fail(ErrorCode::kOffsetOutOfRange,
                     fmt::format("offsets {} to {}; the segment has {} to {}", from, limit, base_, end())));
  }
  if (from >= limit) return done(Batches{});
  if (from >= written().offset && !damaged_) return done(tail_.read(from, limit, max_bytes));
  const Offset in_file = damaged_ ? limit : std::min(limit, written().offset);
  if (purpose.uncached) {
    return std::make_shared<SegmentRead>(file_, purpose.disk_class, from, in_file, max_bytes, std::move(done))
        ->start_uncached();
  }
  if (limit == in_file) return file_->read(purpose.disk_class, from, limit, max_bytes, std::move(done));
  file_->read(purpose.disk_class, from, written().offset, max_bytes,
              [weak = weak_from_this(), limit, max_bytes, done = std::move(done)](Result<Batches> read) mutable {
                if (const auto self = weak.lock(); self && read) self->continue_in_tail(*read, limit, max_bytes);
                done(std::move(read));
              });
}

Status LocalSegment::overwrite(std::uint64_t position, const Batches& batches) {
  if (closed_) return fail(*closed_);
  std::string bytes;
  for (const SharedBytes& batch : batches) bytes.append(batch.view());
  if (!is_at_rest()) {
    if (position >= written().position || cutting()) return fail(ErrorCode::kConflict, "the file ends before them");
    bytes.resize(std::min<std::uint64_t>(bytes.size(), written().position - position));
  }
  const std::string path = layout::segment_log(context_->directory, key_);
  context_->surveys.forget(path);
  using Mode = io::OpenOptions::Mode;
  WALRUS_ASSIGN(const bool is_there, context_->disk.exists(path));
  const bool is_lost = !is_there && is_at_rest();  // if a crash undoes its creation, it is mended again
  const std::string directory = layout::topic_directory(context_->directory, key_.partition);
  if (is_lost) WALRUS_TRY(context_->disk.make_durable_directories(directory));
  WALRUS_ASSIGN(const auto file,
                context_->disk.open(path, {.mode = is_lost ? Mode::kCreate : Mode::kReadWrite}, nullptr));
  if (is_lost) context_->files.needs_sync(directory);
  WALRUS_TRY(file->write(position, bytes));
  return file->sync();
}

/// Nothing is only in memory, or in flight. A damaged segment has never accepted an append or a cut.
bool LocalSegment::is_at_rest() const {
  const std::uint64_t end = end_.location.position;
  return damaged_ || (status_ && !cutting() && !cut_unsynced() && synced().position == end &&
                      durable_.position == end && flush_state_.syncing == FlushState::Work::kIdle);
}

Status LocalSegment::examine_again() {
  if (closed_) return fail(*closed_);
  if (!is_at_rest()) return fail(ErrorCode::kConflict, "the file is being written");
  auto before = std::exchange(file_, std::make_shared<SegmentFile>(context_, key_, base_));
  Status opened = open();
  if (!opened) file_ = std::move(before);
  return opened;
}

void LocalSegment::find_past_damage(Offset offset, BoundaryDone done) {
  if (closed_) return done(fail(*closed_));
  DamagedFile(*file_).find_boundary(offset, std::move(done));
}

Result<std::string> LocalSegment::mend_index(const SegmentIndex& rebuilt) {
  if (closed_ || !status_ || cutting() || flush_state_.syncing != FlushState::Work::kIdle) return {};
  if (seal_ != Seal::kIndexed) {
    WALRUS_TRY(IndexMending(*file_).mend_unfinished());
  } else if (rebuilt.hash() == hash()) {
    return IndexMending(*file_).mend_complete(rebuilt);
  }
  return {};
}

/// Adds what fits of the batches that are only in memory, so that a result does not depend on the time of a flush.
void LocalSegment::continue_in_tail(Batches& batches, Offset limit, std::size_t max_bytes) const {
  const Offset next = written().offset;
  if (batches.empty() || closed_ || cutting() || next >= limit || limit > end()) return;
  const auto last = parse_batch_header(batches.back().view());
  if (!last || last->end_offset() != next) return;
  for (const SharedBytes& batch : batches) max_bytes -= std::min(max_bytes, batch.size());
  const Batches more = tail_.read(next, limit, max_bytes);
  if (!more.empty() && more.front().size() <= max_bytes) batches.insert(batches.end(), more.begin(), more.end());
}

void LocalSegment::find_time(std::int64_t timestamp_ms, Offset limit, OffsetDone done) {
  if (limit < base_ || limit > end()) {
    return done(fail(ErrorCode::kOffsetOutOfRange, fmt::format("offset {}; the segment ends at {}", limit, end())));
  }
  if (end_.latest_ms < timestamp_ms) return done(limit);
  auto search = std::make_shared<TimeSearch>(shared_from_this(), timestamp_ms, limit, std::move(done));
  file_->find_time(timestamp_ms, [search](Offset offset) { search->from(offset); });
}

void LocalSegment::seal() {
  if (sealed()) return;
  seal_ = Seal::kSealed;
  flusher_.on_sealed(shared_from_this());
}

void LocalSegment::write_some(std::move_only_function<void(Result<std::uint64_t>)> done) {
  if (cut_due()) {
    if (const Status cut = file_->cut(cuts_.take_for_file()); !cut) {
      return done(fail(ErrorCode::kIo, cut.error().message()));
    }
  }
  if (cutting()) return done(std::uint64_t{0});
  Batches batches = tail_.next_to_write(written().position, write_limit());
  if (batches.empty()) return done(std::uint64_t{0});
  const std::uint64_t before = written().position;
  const bool is_run = before < flush_state_.run_end;
  file_->append(std::move(batches), is_run,
                [self = shared_from_this(), before, done = std::move(done)](Status status) mutable {
                  if (!status) return done(fail(status.error()));
                  self->tail_.drop_before(std::min(self->written().position, self->durable_.position));
                  self->end_catch_up();
                  // If the segment was cut meanwhile the file may have less than before.
                  const std::uint64_t after = self->written().position;
                  done(after - std::min(before, after));
                });
}

bool LocalSegment::wants_footer() const {
  const std::uint64_t end = end_.location.position;
  return seal_ == Seal::kSealed && status_ && !cutting() && synced().position == end && durable_.position == end &&
         end > 0;
}

void LocalSegment::write_footer(io::Done done) {
  seal_ = Seal::kIndexed;
  context_->lengths.lower(key_, 0);
  file_->complete([self = shared_from_this(), done = std::move(done)](Status status) mutable {
    // The footer only makes the next start faster.
    if (!status) log::warn("segment index: {}", status.error().message());
    done({});
  });
}

Status LocalSegment::remove_files() { return file_->remove(); }

}  // namespace walrus::storage
