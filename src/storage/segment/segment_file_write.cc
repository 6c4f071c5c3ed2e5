// Appending to a segment's file, and syncing it.
#include <utility>

#include "base/assert.h"
#include "storage/layout.h"
#include "storage/segment/segment_file.h"

namespace walrus::storage {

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

void SegmentFile::append(std::vector<SharedBytes> batches, bool is_run, io::Done done) {
  if (failure_) return complete_later(fail(*failure_), std::move(done));
  auto file = open_for_writing();
  if (!file && file.error().code == ErrorCode::kNotFound) failure_ = missing_file();
  if (failure_) return complete_later(fail(*failure_), std::move(done));
  if (!file) return complete_later(fail(file.error()), std::move(done));
  dirty_ = *file;
  appending_ = true;
  auto on_written = [self = shared_from_this(), batches, done = std::move(done)](Status status) mutable {
    self->finish_append(batches, std::move(status), std::move(done));
  };
  writer_.write(dirty_, written_.position, std::move(batches), is_run, std::move(on_written));
}

void SegmentFile::finish_append(const std::vector<SharedBytes>& batches, Status status, io::Done done) {
  appending_ = false;
  if (status) {
    if (index_complete_) (void)continue_index();  // without it, reads walk from the last entry in the file
    const std::size_t spacing = context_->indexes.spacing();
    for (const SharedBytes& batch : batches) {
      const auto header = parse_batch_header(batch.view());
      WALRUS_ASSERT(header && header->base_offset == written_.offset);
      if (index_loaded_) index_.note(*header, written_.position, spacing);
      written_ = {header->end_offset(), written_.position + header->size};
    }
    note_index();
  } else if (status.error().code != ErrorCode::kDiskFull && status.error().code != ErrorCode::kOverloaded) {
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
  writer_.sync(*dirty_, [self = shared_from_this(), file = dirty_, location = written_,
                         done = std::move(done)](Status status) mutable {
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
      self->writer_.close();
    }
    self->save_index(std::move(done));
  });
}

}  // namespace walrus::storage
