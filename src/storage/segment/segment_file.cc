#include "storage/segment/segment_file.h"

#include <fmt/core.h>

#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "io/stored_file.h"
#include "storage/layout.h"
#include "storage/quarantine.h"
#include "storage/segment/file_ends.h"
#include "storage/segment/segment_read.h"
#include "storage/volume.h"

namespace walrus::storage {

SegmentFile::SegmentFile(std::shared_ptr<SegmentContext> context, SegmentKey key, Offset base)
    : context_(std::move(context)),
      key_(key),
      base_(base),
      data_path_(layout::segment_log(context_->directory, key)),
      index_path_(layout::segment_index(context_->directory, key)),
      written_{base, 0},
      synced_{base, 0},
      index_(key, base, context_->options.index_interval_bytes) {}

std::string SegmentFile::position_text(std::uint64_t position) const {
  return fmt::format("{} at {}", data_path_, position);
}

Result<SegmentFile::Found> SegmentFile::open() {
  auto data_file = context_->disk.open(data_path_, {.no_read_ahead = true}, nullptr);
  if (!data_file) {
    if (data_file.error().code != ErrorCode::kNotFound) return fail(data_file.error());
    return Found{.end = written_};
  }
  WALRUS_ASSIGN(const std::uint64_t size, (*data_file)->size());
  WALRUS_ASSIGN(Found found, examine(**data_file, size));
  const std::string suspect = layout::segment_suspect(context_->directory, key_);
  WALRUS_ASSIGN(const bool marked, context_->disk.exists(suspect));
  if (marked) found.damage = context_->disk.read_file(suspect).value_or(suspect + " marks it as damaged");
  written_ = synced_ = found.end;
  note_index();
  return found;
}

Result<SegmentFile::Found> SegmentFile::examine(io::File& data_file, std::uint64_t size) {
  if (size == 0) return Found{.end = written_};
  const Result<std::int64_t> first = read_first_timestamp(data_file, data_path_, base_);
  WALRUS_ASSIGN(const auto footer, read_footer(context_->disk, index_path_, index_, size));
  if (!first && first.error().code != ErrorCode::kCorrupt) return fail(first.error());
  // Damage in the first batch is like damage in any other.
  if (!first && !footer && begins_with_another_offset(data_file, base_)) return fail(first.error());
  if (!first) context_->options.on_read_error(key_);
  const std::int64_t first_ms = first.value_or(0);
  if (footer) {
    index_loaded_ = false;
    index_complete_ = true;
    return Found{.end = {footer->end, size},
                 .hash = footer->hash,
                 .times = TimeRange{first_ms, footer->max_timestamp_ms},
                 .sealed = true};
  }

  std::uint64_t index_bytes = 0;
  if (auto bytes = io::read_stored_file(context_->disk, index_path_)) {
    (void)index_.decode(*bytes);
    index_bytes = bytes->size();
  } else if (bytes.error().code != ErrorCode::kNotFound && bytes.error().code != ErrorCode::kCorrupt) {
    return fail(bytes.error());
  }
  const std::size_t decoded = index_.entries().size();
  index_.cut(size);
  // The next save adds to the file only if it is exactly what would be written now. Otherwise it is replaced.
  const bool clean = index_.entries().size() == decoded && index_bytes == SegmentIndex::kItemBytes * (1 + decoded);
  index_saved_ = clean ? decoded : 0;

  const IndexEntry last = index_.last_before(size);
  WALRUS_ASSIGN(ScanEnd scan, scan_batches(data_file, {last.offset, last.position}, size,
                                           [this](const BatchHeader& batch, std::uint64_t position) {
                                             index_.note(batch, position, context_->indexes.spacing());
                                           }));
  Found found{.end = scan.end, .hash = index_.hash()};
  if (scan.end.position > 0) found.times = TimeRange{first_ms, index_.max_timestamp_ms()};
  ends_at_damage_ = !scan.damage.empty();
  if (ends_at_damage_) {
    found.damage =
        fmt::format("{}, from offset {}: {}", position_text(scan.end.position), scan.end.offset, scan.damage);
  }
  return found;
}

void SegmentFile::sync_name(io::Done done) {
  context_->files.sync_names_in(layout::topic_directory(context_->directory, key_.partition), context_->queue,
                                writer_.disk_class(),
                                [self = shared_from_this(), done = std::move(done)](Status synced) mutable {
                                  if (synced) self->name_synced_ = true;
                                  done(std::move(synced));
                                });
}

/// Notices when somebody has removed the file. Writes and syncs still succeed then, but it vanishes when closed.
Status SegmentFile::check_name() {
  WALRUS_ASSIGN(const bool there, context_->disk.exists(data_path_));
  return there ? Status() : fail(missing_file());
}

Error SegmentFile::missing_file() const {
  return {ErrorCode::kNotFound, data_path_ + " is gone: another program has removed it"};
}

/// Without the latest index entries the next start only has to check more batches, so a failure is only logged.
void SegmentFile::save_index(io::Done done) {
  const auto& entries = index_.entries();
  std::size_t to = entries.size();
  while (to > index_saved_ && entries[to - 1].position >= synced_.position) --to;
  if (!index_loaded_ || to == index_saved_) return done({});
  write_index(to, {}, [done = std::move(done)](const Status& status) mutable {
    if (!status) log::warn("segment index: {}", status.error().message());
    done({});
  });
}

void SegmentFile::complete(io::Done done) {
  WALRUS_ASSERT(synced_.position == written_.position && index_loaded_);
  auto on_written = [this, content = content_id_, end = written_.position,
                     done = std::move(done)](Status status) mutable {
    index_complete_ = status && content == content_id_ && end == written_.position;
    note_index();
    done(std::move(status));
  };
  write_index(index_.entries().size(),
              index_.encode_footer({written_.offset, written_.position, index_.max_timestamp_ms(), index_.hash()}),
              std::move(on_written));
}

/// Adds to the index file the entries that it lacks, up to number `to`, and the footer of a sealed segment. With a
/// footer the file is synced. If the segment continues after all, the next entry replaces the footer.
void SegmentFile::write_index(std::size_t to, const std::string& footer, io::Done done) {
  // If somebody has removed the file, the new one gets all entries.
  if (!context_->disk.exists(index_path_).value_or(true)) {
    context_->files.forget(index_path_);
    index_saved_ = 0;
  }
  if (const auto& volume = context_->options.volume; volume && index_saved_ == 0) {
    if (const auto left = volume->left_after({1, 1}, SpaceUse::kFailover); !left) return done(fail(left.error()));
  }
  const bool anew = index_saved_ == 0;
  const std::string directory = layout::topic_directory(context_->directory, key_.partition);
  auto file = anew ? context_->files.open_or_create(directory, index_path_) : context_->files.open(index_path_);
  if (!file) return done(fail(file.error()));
  if (anew) {
    if (Status cut = (*file)->truncate(0); !cut) return done(std::move(cut));
  }
  const std::uint64_t at = anew ? 0 : SegmentIndex::kItemBytes * (1 + index_saved_);
  const SharedBytes bytes((anew ? index_.encode_header() : "") + index_.encode_entries(index_saved_, to) + footer);
  (*file)->async_write(at, bytes.view(),
                       [self = shared_from_this(), file = *file, bytes, at, to, sealed = !footer.empty(),
                        done = std::move(done)](Status status) mutable {
                         if (self->context_->gone) return;
                         if (!status) {
                           // Cuts off what was written in part: the next start adds only to an undamaged index.
                           if (at > 0) (void)file->truncate(at);
                           return done(std::move(status));
                         }
                         self->index_saved_ = to;
                         if (!sealed) return done({});
                         auto synced = [self, file, done = std::move(done)](Status result) mutable {
                           if (!self->context_->gone) done(std::move(result));
                         };
                         self->context_->queue.sync(self->writer_.disk_class(), *file,
                                                    io::DiskCost::of_transfer(at + bytes.size()), std::move(synced));
                       });
}

void SegmentFile::read(io::DiskClass disk_class, Offset from, Offset limit, std::size_t max_bytes, BatchesDone done) {
  note_index();
  // A reader that continues needs no index. Many such readers would take turns to load theirs.
  const bool continues = !index_loaded_ && from > base_ && locate(from).offset == from;
  const auto read =
      std::make_shared<SegmentRead>(shared_from_this(), disk_class, from, limit, max_bytes, std::move(done));
  if (index_loaded_ || continues) return read->start();
  load_index(disk_class, [read] { read->start(); });
}

void SegmentFile::find_time(std::int64_t timestamp_ms, std::move_only_function<void(Offset)> done) {
  if (index_loaded_) return done(index_.find_time(timestamp_ms).offset);
  load_index(io::DiskClass::kReads, [self = shared_from_this(), timestamp_ms, done = std::move(done)]() mutable {
    done(self->index_.find_time(timestamp_ms).offset);
  });
}

void SegmentFile::load_index(io::DiskClass disk_class, io::Task then) {
  auto file = context_->files.open(index_path_);
  const auto size = file ? (*file)->size() : Result<std::uint64_t>(fail(file.error()));
  if (!size) {
    log::warn("segment index: {}", size.error().message());
    // This read starts at the beginning of the segment. So do all later ones if there is no index file.
    index_loaded_ = size.error().code == ErrorCode::kNotFound;
    return then();
  }
  auto bytes = std::make_shared<std::string>(*size, '\0');
  context_->queue.read(disk_class, **file, 0, bytes->data(), bytes->size(),
                       [self = shared_from_this(), file = *file, bytes, then = std::move(then)](auto read) mutable {
                         if (self->context_->gone) return;
                         if (read && !std::exchange(self->index_loaded_, true)) {
                           (void)self->index_.decode(bytes->substr(0, *read));
                           self->note_index();
                         }
                         then();
                       });
}

Status SegmentFile::load_index_now() {
  if (index_loaded_) return {};
  const auto bytes = io::read_stored_file(context_->disk, index_path_);
  if (!bytes && bytes.error().code != ErrorCode::kCorrupt) return fail(bytes.error());
  (void)index_.decode(bytes.value_or(""));
  index_loaded_ = true;
  note_index();
  return {};
}

/// Keeps the index in memory, since the segment is about to change.
Status SegmentFile::continue_index() {
  index_complete_ = false;
  note_index();
  return load_index_now();
}

/// Each read and write in flight holds this object. Afterwards the index is as after open().
bool SegmentFile::try_drop_index() {
  if (weak_from_this().use_count() > 1) return false;
  index_ = SegmentIndex(key_, base_, context_->options.index_interval_bytes);
  index_loaded_ = false;
  index_saved_ = 0;
  return true;
}

OffsetPosition SegmentFile::locate(Offset offset) const {
  const IndexEntry entry = index_.find(offset);
  return read_ends_.nearest(offset, {entry.offset, entry.position});
}

Status SegmentFile::remove() {
  const std::string directory = layout::topic_directory(context_->directory, key_.partition);
  failure_ = Error{ErrorCode::kNotFound, data_path_ + " was removed"};
  context_->lengths.lower(key_, 0);
  context_->surveys.forget(data_path_);
  dirty_.reset();
  writer_.close();
  index_ = SegmentIndex(key_, base_, context_->options.index_interval_bytes);  // the flusher may hold this object long
  index_saved_ = 0;
  note_index();
  Status result;
  for (const std::string& path : {data_path_, index_path_, layout::segment_suspect(context_->directory, key_)}) {
    context_->files.forget(path);
    const Status removed = context_->disk.remove(path);
    if (!removed && removed.error().code != ErrorCode::kNotFound && result) result = removed;
    if (removed) context_->files.needs_sync(directory);
  }
  return result;
}

Status SegmentFile::move_to_quarantine() {
  WALRUS_ASSIGN(const bool there, context_->disk.exists(data_path_));
  if (!there) return {};
  WALRUS_ASSIGN(const std::string moved_to, quarantine_segment_file(context_->disk, context_->directory, key_));
  log::warn("{} was moved to {}", data_path_, moved_to);
  context_->files.needs_sync(layout::topic_directory(context_->directory, key_.partition));
  return {};
}

}  // namespace walrus::storage
