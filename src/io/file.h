// Files and directories, the only way to storage. Production: PosixDisk (io/posix_disk.h) with io_uring or a plain
// fallback behind the asynchronous calls. Tests: SimDisk (io/sim/sim_disk.h), which forgets what was not synced.
//
// Errors: kDiskFull for ENOSPC/EDQUOT, kOverloaded for EMFILE/ENFILE, kNotFound, kExists, kLocked, else kIo; the detail
// names operation, path and errno text. A failed write or sync leaves the content of the range unknown: the caller must
// stop using the file (Linux forgets dirty pages after a failed fsync; a retry would falsely succeed).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/disk_worker.h"
#include "io/loop.h"

namespace walrus::io {

using Done = std::move_only_function<void(Status)>;
using ReadDone = std::move_only_function<void(Result<std::size_t>)>;

struct OpenOptions {
  enum class Mode { kRead, kReadWrite, kCreate /* or open */, kCreateNew /* fail if there */ };
  Mode mode = Mode::kRead;
  /// O_DIRECT|O_DSYNC: buffers, positions and sizes are multiples of limits::kDirectAlignment, and a write is durable
  /// when it is done. Where the filesystem refuses O_DIRECT (tmpfs) the disk falls back to buffered writes with
  /// O_DSYNC, with the same guarantee.
  bool direct_sync = false;
  /// O_DIRECT alone, for large reads and writes that the page cache would only slow down: the same alignment and the
  /// same fallback, durable after sync() of any handle of the file. Other handles see what is written as soon as it is
  /// done.
  bool direct = false;
  /// The kernel reads no more than it is asked for, since the disk's scheduler would not see the rest.
  bool no_read_ahead = false;

  bool aligned() const { return direct_sync || direct; }
};

class File {
 public:
  virtual ~File() = default;

  // Blocking; any one thread at a time.
  /// Bytes read; fewer than `size` only at the end of the file.
  virtual Result<std::size_t> read(std::uint64_t position, char* into, std::size_t size) = 0;
  virtual Status write(std::uint64_t position, std::string_view bytes) = 0;
  /// Makes content and size durable (fdatasync).
  virtual Status sync() = 0;
  virtual Status truncate(std::uint64_t size) = 0;
  virtual Result<std::uint64_t> size() = 0;
  /// Really allocates and writes zeros from the present end up to `size` and syncs, so that later writes do not change
  /// metadata. A file that already has that size is only synced.
  virtual Status prewrite(std::uint64_t size) = 0;

  /// As read(), if the page cache has the whole range. Nothing if the read would need the disk, or may.
  virtual std::optional<std::size_t> read_cached(std::uint64_t /*position*/, char* /*into*/, std::size_t /*size*/) {
    return std::nullopt;
  }
  /// A hint that this range will be read soon, in order. Does not wait for the data.
  virtual void will_read(std::uint64_t /*position*/, std::uint64_t /*size*/) {}
  /// A hint that the next read of this range should come from the disk, not from the page cache.
  virtual void drop_cached(std::uint64_t /*position*/, std::uint64_t /*size*/) {}

  // Asynchronous: `done` runs on the loop that the file was opened for, never before the call returns. Several may be
  // in flight, and may complete in any order. The memory stays valid until then; the file outlives the operations.
  virtual void async_write(std::uint64_t position, std::string_view bytes, Done done) = 0;
  /// As async_write(), for the only write of this loop that is in flight, when nothing waits to be written after it. On
  /// a fast disk the loop's own thread executes it, one turn of the loop later, which saves two context switches;
  /// returns true in that case.
  virtual bool async_write_alone(std::uint64_t position, std::string_view bytes, Done done) {
    async_write(position, bytes, std::move(done));
    return false;
  }
  /// Hands the range's dirty pages, written through any handle, to the disk; they stay in the page cache. That makes
  /// nothing durable, but leaves little for the sync. Linux reports a failed page once to each handle, so the sync must
  /// use another handle.
  virtual void async_write_back(std::uint64_t position, std::uint64_t size, Done done) = 0;
  virtual void async_read(std::uint64_t position, char* into, std::size_t size, ReadDone done) = 0;
  virtual void async_sync(Done done) = 0;
  /// Grows the file by this range, which reads as zeros although nothing is written; durable after a sync. The first
  /// write of each block then changes the file system's metadata. False, without a callback, if the file cannot do it.
  virtual bool async_allocate(std::uint64_t /*position*/, std::uint64_t /*size*/, Done /*done*/) { return false; }
};

/// Held for the life of a process on its data directory.
class DirectoryLock {
 public:
  virtual ~DirectoryLock() = default;
};

struct DiskSpace {
  std::uint64_t size_bytes = 0;
  std::uint64_t free_bytes = 0;
  std::uint64_t free_inodes = UINT64_MAX;  ///< how many more files and directories can be made; UINT64_MAX: no limit
};

class Disk {
 public:
  virtual ~Disk() = default;

  /// `loop` gets the completions of the asynchronous calls; it may be null when none are made.
  virtual Result<std::unique_ptr<File>> open(const std::string& path, OpenOptions options, Loop* loop) = 0;
  /// Like mkdir -p. New directories are durable after sync_directory() of their parents.
  virtual Status make_directories(const std::string& path) = 0;
  virtual Status rename(const std::string& from, const std::string& to) = 0;
  /// A file or an empty directory.
  virtual Status remove(const std::string& path) = 0;
  /// Names (not paths) in the directory, sorted; kNotFound when there is none.
  virtual Result<std::vector<std::string>> list(const std::string& path) = 0;
  virtual Result<bool> exists(const std::string& path) = 0;
  /// Makes creations, renames and removals in the directory durable.
  virtual Status sync_directory(const std::string& path) = 0;
  /// As sync_directory(), for the changes before the call. `done` runs on `loop`, never before the call returns.
  virtual void async_sync_directory(const std::string& path, Loop& loop, Done done);
  /// Runs blocking calls of this disk for `loop`. The disk and the loop outlive the worker.
  virtual std::unique_ptr<DiskWorker> make_worker(Loop& loop);
  struct Changed {
    std::vector<std::string> files;
    std::vector<std::string> directories;
  };
  /// Runs `change`, and syncs all that it returns, which is below the directory `root`. For thousands of small files: a
  /// disk may sync its whole file system once instead. After an error nothing of it counts as durable.
  virtual Status sync_together(const std::string& root, const std::function<Changed()>& change);
  /// The space of the file system that has `path`, or of this process's quota there if that leaves less.
  virtual Result<DiskSpace> space(const std::string& path) = 0;
  /// How many files the whole process may have open. Beyond it open() is kOverloaded.
  virtual std::size_t max_open_files() const { return SIZE_MAX; }
  /// flock on `path`; kLocked when another process has it.
  virtual Result<std::unique_ptr<DirectoryLock>> lock(const std::string& path) = 0;

  Result<std::uint64_t> free_bytes(const std::string& path) {
    WALRUS_ASSIGN(const DiskSpace all, space(path));
    return all.free_bytes;
  }
  /// Read and replace whole small files. Replacing is atomic and durable: write to a temporary name, sync, rename, sync
  /// the directory.
  Result<std::string> read_file(const std::string& path);
  Status replace_file(const std::string& path, std::string_view content);
  /// As make_directories(), and every new directory is durable. If a process was killed halfway through this call, the
  /// directories that it left are made durable, too.
  Status make_durable_directories(const std::string& path);
};

}  // namespace walrus::io
