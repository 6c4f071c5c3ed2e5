#include "storage/segment/file_cache.h"

#include <algorithm>

#include "base/log.h"

namespace walrus::storage {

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
  WALRUS_ASSIGN(FilePtr file, disk_.open(path, {.mode = mode}, &loop_));
  recent_.push_front({path, file});
  by_path_[path] = recent_.begin();
  return file;
}

Result<FileCache::FilePtr> FileCache::open(const std::string& path) {
  if (FilePtr file = find(path)) return file;
  return open_new(path, io::OpenOptions::Mode::kReadWrite);
}

Result<FileCache::FilePtr> FileCache::open_or_create(const std::string& directory, const std::string& path) {
  auto there = open(path);
  if (there || there.error().code != ErrorCode::kNotFound) return there;
  WALRUS_TRY(disk_.make_directories(directory));
  needs_sync(directory.substr(0, directory.rfind('/')));
  WALRUS_ASSIGN(FilePtr file, open_new(path, io::OpenOptions::Mode::kCreate));
  needs_sync(directory);
  return file;
}

void FileCache::forget(const std::string& path) {
  const auto found = by_path_.find(path);
  if (found == by_path_.end()) return;
  recent_.erase(found->second);
  by_path_.erase(found);
}

Status FileCache::sync_directory(const std::string& directory) {
  if (!unsynced_.contains(directory)) return {};
  WALRUS_TRY(disk_.sync_directory(directory));
  unsynced_.erase(directory);
  return {};
}

Status FileCache::sync_directories() {
  WALRUS_TRY(sync_directories(unsynced_.size()));
  return {};
}

Result<bool> FileCache::sync_directories(std::size_t max_count) {
  for (; !unsynced_.empty() && max_count > 0; --max_count) {
    const std::string& directory = *unsynced_.begin();
    const Status synced = disk_.sync_directory(directory);
    // If the directory is gone, so are its files. Each of their segments notices that at its next sync.
    if (!synced && synced.error().code == ErrorCode::kNotFound) log::error("{} is gone", directory);
    if (!synced && synced.error().code != ErrorCode::kNotFound) return fail(synced.error());
    unsynced_.erase(unsynced_.begin());
  }
  return unsynced_.empty();
}

}  // namespace walrus::storage
