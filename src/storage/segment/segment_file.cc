#include "storage/segment/segment_file.h"

#include <fmt/core.h>

#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "io/stored_file.h"
#include "storage/layout.h"
#include "storage/quarantine.h"
#include "storage/segment/cached_read.h"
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
  auto data_file = context_->disk.open(data_path_, {.mode = io::OpenOptions::Mode::kRead}, nullptr);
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
  return found;
}

Result<SegmentFile::Found> SegmentFile::examine(io::File& data_file, std::uint64_t size) {
  if (size == 0) return Found{.end = written_};
  WALRUS_ASSIGN(const std::int64_t first_ms, check_base(data_file));
  WALRUS_ASSIGN(const auto footer, read_footer(size));
  if (footer) {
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
                                             index_.note(batch, position);
                                           }));
  Found found{.end = scan.end, .hash = index_.hash()};
  if (scan.end.position > 0) found.times = TimeRange{first_ms, index_.max_timestamp_ms()};
  if (!scan.damage.empty()) {
    found.damage =
        fmt::format("{}, from offset {}: {}", position_text(scan.end.position), scan.end.offset, scan.damage);
  }
  return found;
}

/// Checks with which offset the file begins. Returns the timestamp of the first record.
Result<std::int64_t> SegmentFile::check_base(io::File& data_file) {
  std::string bytes(kBatchHeaderBytes, '\0');
  WALRUS_ASSIGN(const std::size_t read, io::read_stored_bytes(data_file, 0, bytes.data(), bytes.size()));
  if (read < bytes.size() || bytes[16] != 2) {
    return fail(ErrorCode::kCorrupt, position_text(0) + ": the file does not begin with a batch");
  }
  const Offset found(load_big<std::uint64_t>(bytes.data()));
  constexpr std::size_t kFirstTimestampAt = 27;
  if (found == base_) return static_cast<std::int64_t>(load_big<std::uint64_t>(bytes.data() + kFirstTimestampAt));
  // The CRC of a batch does not cover its base offset, so a wrong one is found only here.
  return fail(ErrorCode::kCorrupt, fmt::format("{}: begins with offset {}, not {}", data_path_, found, base_));
}

/// The footer of the index, if it fits the segment file. Then nothing else has to be read.
Result<std::optional<IndexFooter>> SegmentFile::read_footer(std::uint64_t data_size) {
  auto file = context_->disk.open(index_path_, {.mode = io::OpenOptions::Mode::kRead}, nullptr);
  if (!file) {
    if (file.error().code == ErrorCode::kNotFound) return std::nullopt;
    return fail(file.error());
  }
  WALRUS_ASSIGN(const std::uint64_t size, (*file)->size());
  constexpr std::size_t kItem = SegmentIndex::kItemBytes;
  if (size < 2 * kItem) return std::nullopt;
  std::string bytes = index_.encode_header();
  bytes.resize(2 * kItem);
  const auto read = (*file)->read(size - kItem, bytes.data() + kItem, kItem);  // after an error the file is scanned
  const auto footer = read == kItem ? SegmentIndex(index_).decode(bytes) : std::nullopt;
  if (!footer || footer->bytes != data_size) return std::nullopt;
  index_loaded_ = false;
  return footer;
}

void SegmentFile::complete_later(Status status, io::Done done) {
  context_->loop.post([context = context_, status = std::move(status), done = std::move(done)]() mutable {
    if (!context->gone) done(std::move(status));
  });
}

/// Only an empty segment may get a new file: for any other segment the file would begin with a hole.
Result<FileCache::FilePtr> SegmentFile::open_for_writing() {
  if (written_.position > 0) return context_->files.open(data_path_);
  return context_->files.open_or_create(layout::topic_directory(context_->directory, key_.partition), data_path_);
}

Result<std::string> SegmentFile::write_now(const std::vector<SharedBytes>& batches) {
  WALRUS_ASSIGN(const auto file, open_for_writing());
  std::string joined;
  for (const SharedBytes& batch : batches) joined.append(batch.view());
  WALRUS_TRY(file->write(written_.position, joined));
  return data_path_;
}

void SegmentFile::on_synced_together(const std::vector<SharedBytes>& batches) {
  finish_append(batches, {}, [](const Status&) {});
  synced_ = written_;
  context_->lengths.raise(key_, synced_.position);
}

void SegmentFile::append(std::vector<SharedBytes> batches, io::Done done) {
  if (failure_) return complete_later(fail(*failure_), std::move(done));
  auto file = open_for_writing();
  if (!file && file.error().code == ErrorCode::kNotFound) failure_ = missing_file();
  if (failure_) return complete_later(fail(*failure_), std::move(done));
  if (!file) return complete_later(fail(file.error()), std::move(done));
  dirty_ = *file;
  const std::uint64_t bytes = total_size(batches);
  const std::uint64_t whole_blocks = SegmentWrite::whole_blocks(written_.position, bytes);
  const bool large = whole_blocks > 0 && whole_blocks >= context_->options.segment_direct_bytes;
  if (large && !direct_) {
    auto direct =
        context_->disk.open(data_path_, {.mode = io::OpenOptions::Mode::kReadWrite, .direct = true}, &context_->loop);
    if (!direct) return complete_later(fail(direct.error()), std::move(done));
    direct_ = *std::move(direct);
  }
  appending_ = true;
  SegmentWrite::start(context_->buffers, {dirty_, large ? direct_ : nullptr}, written_.position, batches,
                      [self = shared_from_this(), batches, done = std::move(done)](Status status) mutable {
                        if (!self->context_->gone) self->finish_append(batches, std::move(status), std::move(done));
                      });
}

void SegmentFile::finish_append(const std::vector<SharedBytes>& batches, Status status, io::Done done) {
  appending_ = false;
  if (status) {
    for (const SharedBytes& batch : batches) {
      const auto header = parse_batch_header(batch.view());
      WALRUS_ASSERT(header && header->base_offset == written_.offset);
      if (index_loaded_) index_.note(*header, written_.position);
      written_ = {header->end_offset(), written_.position + header->size};
    }
  } else if (status.error().code != ErrorCode::kDiskFull) {
    failure_ = status.error();
  } else if (!dirty_) {  // the segment was removed meanwhile
  } else if (Status back = dirty_->truncate(written_.position); !back) {
    // A part of the write may be in the file. A cut before the next attempt would leave it there, past the end.
    failure_ = std::move(back.error());
  }
  done(std::move(status));
}

void SegmentFile::sync(io::Done done) {
  if (failure_) return complete_later(fail(*failure_), std::move(done));
  if (!dirty_) return complete_later({}, std::move(done));
  dirty_->async_sync(
      [self = shared_from_this(), file = dirty_, location = written_, done = std::move(done)](Status status) mutable {
        if (self->context_->gone) return;
        if (status && self->failure_) status = fail(*self->failure_);  // removed meanwhile, say
        if (status) status = self->check_name();
        if (!status) {
          self->failure_ = status.error();
          return done(std::move(status));
        }
        self->synced_ = location;
        self->context_->lengths.raise(self->key_, location.position);
        self->cut_unsynced_ = false;
        if (self->written_.position == location.position && !self->appending_) {
          self->dirty_.reset();
          self->direct_.reset();
        }
        self->save_index(std::move(done));
      });
}

Status SegmentFile::sync_name() {
  if (name_synced_) return {};
  WALRUS_TRY(context_->files.sync_directory(layout::topic_directory(context_->directory, key_.partition)));
  WALRUS_TRY(context_->files.sync_directory(layout::topics_directory(context_->directory)));
  name_synced_ = true;
  return {};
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
  write_index(index_.entries().size(),
              index_.encode_footer({written_.offset, written_.position, index_.max_timestamp_ms(), index_.hash()}),
              std::move(done));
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
  auto file = context_->files.open_or_create(layout::topic_directory(context_->directory, key_.partition), index_path_);
  if (!file) return done(fail(file.error()));
  const bool anew = index_saved_ == 0;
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
                         file->async_sync(std::move(synced));
                       });
}

void SegmentFile::read(Offset from, Offset limit, std::size_t max_bytes, BatchesDone done) {
  if (index_loaded_) return CachedRead::start(shared_from_this(), from, limit, max_bytes, std::move(done));
  load_index([self = shared_from_this(), from, limit, max_bytes, done = std::move(done)]() mutable {
    CachedRead::start(self, from, limit, max_bytes, std::move(done));
  });
}

void SegmentFile::find_time(std::int64_t timestamp_ms, std::move_only_function<void(Offset)> done) {
  if (index_loaded_) return done(index_.find_time(timestamp_ms).offset);
  load_index([self = shared_from_this(), timestamp_ms, done = std::move(done)]() mutable {
    done(self->index_.find_time(timestamp_ms).offset);
  });
}

void SegmentFile::load_index(io::Task then) {
  auto file = context_->files.open(index_path_);
  const auto size = file ? (*file)->size() : Result<std::uint64_t>(fail(file.error()));
  if (!size) {
    log::warn("segment index: {}", size.error().message());
    // This read starts at the beginning of the segment. So do all later ones if there is no index file.
    index_loaded_ = size.error().code == ErrorCode::kNotFound;
    return then();
  }
  auto bytes = std::make_shared<std::string>(*size, '\0');
  (*file)->async_read(0, bytes->data(), bytes->size(),
                      [self = shared_from_this(), file = *file, bytes, then = std::move(then)](auto read) mutable {
                        if (self->context_->gone) return;
                        if (read && !std::exchange(self->index_loaded_, true)) {
                          (void)self->index_.decode(bytes->substr(0, *read));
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
  return {};
}

OffsetPosition SegmentFile::locate(Offset offset) const {
  const IndexEntry entry = index_.find(offset);
  OffsetPosition best{entry.offset, entry.position};
  for (const OffsetPosition& location : recent_) {
    if (location.offset <= offset && location.offset > best.offset) best = location;
  }
  return best;
}

void SegmentFile::remember(OffsetPosition location) {
  recent_[next_recent_] = location;
  next_recent_ = (next_recent_ + 1) % recent_.size();
}

Status SegmentFile::remove() {
  const std::string directory = layout::topic_directory(context_->directory, key_.partition);
  failure_ = Error{ErrorCode::kNotFound, data_path_ + " was removed"};
  context_->lengths.lower(key_, 0);
  dirty_.reset();
  direct_.reset();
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
