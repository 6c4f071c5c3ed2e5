// Keeps segment files open for their next use, so that ten thousand segments work with a few hundred descriptors. The
// least recently used file that is not in use is closed first. A file is in use while somebody has its pointer, as from
// a write to the next sync. It then stays open, even beyond the capacity.
//
// The cache also knows the directories that have to be synced, since names in them were created or removed. Loop thread
// only.
#pragma once

#include <list>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>

#include "io/disk_queue.h"
#include "io/file.h"

namespace walrus::storage {

class FileCache {
 public:
  using FilePtr = std::shared_ptr<io::File>;
  static constexpr std::size_t kDirectorySyncsAtOnce = 16;

  /// `capacity`: how many files are kept open for their next use. `max_open`: how many may be open in all.
  FileCache(io::Disk& disk, io::Loop& loop, std::size_t capacity, std::size_t max_open)
      : disk_(disk), loop_(loop), capacity_(capacity), max_open_(max_open) {}

  /// The file at `path`, for reading and writing; kNotFound when there is none.
  Result<FilePtr> open(const std::string& path);
  /// For a file that is probably new: creates it and its directory if needed. Unless the file is open already,
  /// needs_sync() is called for the directory and its parent.
  Result<FilePtr> open_or_create(const std::string& directory, const std::string& path);
  /// A second handle that is not kept, such as one that bypasses the page cache. Null while a quarter of `max_open`
  /// such handles are open: the caller does without.
  Result<FilePtr> open_again(const std::string& path, const io::OpenOptions& options);
  /// Closes the file once it is not in use any more.
  void forget(const std::string& path);

  void needs_sync(const std::string& directory) {
    unsynced_.insert(directory);
    syncing_.erase(directory);
  }
  /// Blocking. Makes all names durable. On an error the other directories remain to be synced. A directory that another
  /// program has removed is no error.
  Status sync_directories();
  /// As sync_directories(), for a few of them, without blocking. A directory that changes meanwhile remains to be
  /// synced. REQUIRES: a directory needs a sync, and no such call is in flight.
  void sync_some_directories(io::DiskQueue& queue, io::Done done);
  /// Syncs a directory and its parent, as far as they need it; they count as unsynced all the same. Here a directory
  /// that is gone is an error. On success `done` may run before the call returns.
  void sync_names_in(const std::string& directory, io::DiskQueue& queue, io::DiskClass disk_class, io::Done done);
  const std::set<std::string>& unsynced_directories() const { return unsynced_; }
  void on_directories_synced() { unsynced_.clear(); }
  /// The directory was removed.
  void forget_directory(const std::string& directory) { unsynced_.erase(directory); }

  /// `max_open` files are open: those with unsynced writes should be synced soon, so that they can be closed.
  bool at_limit() const { return by_path_.size() >= max_open_; }

 private:
  struct Entry {
    std::string path;
    FilePtr file;
  };
  void close_unused();
  Result<FilePtr> open_new(const std::string& path, io::OpenOptions::Mode mode);
  FilePtr find(const std::string& path);

  io::Disk& disk_;
  io::Loop& loop_;
  const std::size_t capacity_;
  const std::size_t max_open_;
  const std::shared_ptr<char> second_handles_ = std::make_shared<char>();  // each holds a reference
  std::list<Entry> recent_;                                                // the most recently used first
  std::unordered_map<std::string, std::list<Entry>::iterator> by_path_;
  std::set<std::string> unsynced_;  // directories
  std::set<std::string> syncing_;   // those that sync_some_directories() covers
};

}  // namespace walrus::storage
