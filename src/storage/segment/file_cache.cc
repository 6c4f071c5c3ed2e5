#include "storage/segment/file_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/log.h"

namespace walrus::storage {
namespace {

/// If a directory is gone, so are its files. Each of their segments notices that at its next sync.
Status unless_gone(const std::string& directory, Status synced) {
  if (synced || synced.error().code != ErrorCode::kNotFound) return synced;
  log::error("{} is gone", directory);
  return {};
}

}  // namespace

FileCache::FilePtr FileCache::find(const std::string& path) {
  const auto found = by_path_.find(path);
  if (found == by_path_.end()) return nullptr;
  recent_.splice(recent_.begin(), recent_, found->second);
  return found->second->file;
}

// Checks only a few files. Those in use move to the front, so that the next call checks others. If one file in eight is
// unused, each call closes one on average.
void FileCache::close_unused() {
  constexpr int kMaxChecks = 8;
  for (int checked = 0;
       checked < kMaxChecks && !recent_.empty() && by_path_.size() >= std::min(capacity_, max_open_ / 2); ++checked) {
    const auto last = std::prev(recent_.end());
    if (last->file.use_count() > 1) {
      recent_.splice(recent_.begin(), recent_, last);
    } else {
      by_path_.erase(last->path);
      recent_.erase(last);
    }
  }
}

Result<FileCache::FilePtr> FileCache::open_new(const std::string& path, io::OpenOptions::Mode mode) {
  close_unused();
  WALRUS_ASSIGN(FilePtr file, disk_.open(path, {.mode = mode, .no_read_ahead = true}, &loop_));
  recent_.push_front({path, file});
  by_path_[path] = recent_.begin();
  return file;
}

Result<FileCache::FilePtr> FileCache::open(const std::string& path) {
  if (FilePtr file = find(path)) return file;
  return open_new(path, io::OpenOptions::Mode::kReadWrite);
}

Result<FileCache::FilePtr> FileCache::open_or_create(const std::string& directory, const std::string& path) {
  if (FilePtr file = find(path)) return file;
  WALRUS_TRY(disk_.make_directories(directory));
  needs_sync(directory.substr(0, directory.rfind('/')));
  WALRUS_ASSIGN(FilePtr file, open_new(path, io::OpenOptions::Mode::kCreate));
  needs_sync(directory);
  return file;
}

Result<FileCache::FilePtr> FileCache::open_again(const std::string& path, const io::OpenOptions& options) {
  if (std::cmp_greater(second_handles_.use_count(), std::max<std::size_t>(max_open_ / 4, 1))) return nullptr;
  WALRUS_ASSIGN(FilePtr file, disk_.open(path, options, &loop_));
  const auto counted = std::make_shared<std::pair<std::shared_ptr<char>, FilePtr>>(second_handles_, std::move(file));
  return FilePtr(counted, counted->second.get());
}

void FileCache::forget(const std::string& path) {
  const auto found = by_path_.find(path);
  if (found == by_path_.end()) return;
  recent_.erase(found->second);
  by_path_.erase(found);
}

Status FileCache::sync_directories() {
  for (; !unsynced_.empty(); unsynced_.erase(unsynced_.begin())) {
    const std::string& directory = *unsynced_.begin();
    WALRUS_TRY(unless_gone(directory, disk_.sync_directory(directory)));
  }
  return {};
}

void FileCache::sync_names_in(const std::string& directory, io::DiskQueue& queue, io::DiskClass disk_class,
                              io::Done done) {
  const auto sync_if_changed = [this, &queue, disk_class](const std::string& changed, io::Done then) {
    if (!unsynced_.contains(changed)) return then({});
    queue.sync_directory(disk_class, disk_, changed, std::move(then));
  };
  sync_if_changed(directory, [sync_if_changed, parent = directory.substr(0, directory.rfind('/')),
                              done = std::move(done)](Status synced) mutable {
    if (!synced) return done(std::move(synced));
    sync_if_changed(parent, std::move(done));
  });
}

void FileCache::sync_some_directories(io::DiskQueue& queue, io::Done done) {
  struct Round {
    std::size_t in_flight = 0;
    Status status;
    io::Done done;
  };
  const std::size_t count = std::min(unsynced_.size(), kDirectorySyncsAtOnce);
  syncing_ = {unsynced_.begin(), std::next(unsynced_.begin(), static_cast<std::ptrdiff_t>(count))};
  const auto round = std::make_shared<Round>(count, Status(), std::move(done));
  for (const std::string& directory : syncing_) {
    queue.sync_directory(io::DiskClass::kFlush, disk_, directory, [this, directory, round](Status synced) {
      // A directory that the store has removed meanwhile needs no sync.
      synced = unsynced_.contains(directory) ? unless_gone(directory, std::move(synced)) : Status();
      if (synced && syncing_.contains(directory)) unsynced_.erase(directory);
      if (!synced) round->status = std::move(synced);
      if (--round->in_flight == 0) round->done(std::move(round->status));
    });
  }
}

}  // namespace walrus::storage
