// Where the asynchronous operations of one loop's files go: io_uring (io/uring.h) or threads (io/disk_threads.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <fcntl.h>
#include <string>
#include <utility>
#include <variant>

#include "base/adaptive_choice.h"
#include "io/file.h"

namespace walrus::io {

/// An open file descriptor, closed at the end.
struct FileHandle {
  int fd = -1;
  bool direct = false;                     ///< positions and sizes are multiples of limits::kDirectAlignment
  std::string path;                        ///< for error texts
  std::atomic<std::size_t> in_flight = 0;  ///< operations whose memory the kernel may still touch

  FileHandle(int descriptor, bool is_direct, std::string name)
      : fd(descriptor), direct(is_direct), path(std::move(name)) {}
  FileHandle(const FileHandle&) = delete;
  FileHandle& operator=(const FileHandle&) = delete;
  ~FileHandle();
};

/// The flags of sync_file_range() that write a range's dirty pages, and wait for them.
inline constexpr unsigned kWriteBackFlags =
    SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;

/// One operation, from the call until its callback.
struct FileOperation {
  enum class Kind { kRead, kWrite, kSync, kWriteBack, kSyncDirectory, kAllocate };

  Kind kind = Kind::kSync;
  FileHandle* file = nullptr;
  std::uint64_t position = 0;
  char* memory = nullptr;  ///< only read from by a write
  std::size_t size = 0;
  std::size_t transferred = 0;
  int error = 0;  ///< an errno value
  std::variant<Done, ReadDone> done{};

  /// Records the kernel's result for a read, write or sync of the rest: a byte count, or a negated errno. True when the
  /// operation is over and finish() may be called; false when its rest must be issued (again).
  bool advance(std::int64_t result);

  /// Blocking: executes the rest of the operation, until it is over. Any thread.
  void execute();

  /// Notes that the kernel is done with the operation. Any thread, once.
  void leave_kernel() const { --file->in_flight; }
  /// Runs the callback.
  void finish();
};

class FileQueue {
 public:
  explicit FileQueue(Loop& loop) : loop_(loop) {}
  virtual ~FileQueue() = default;
  FileQueue(const FileQueue&) = delete;
  FileQueue& operator=(const FileQueue&) = delete;
  /// Loop thread. The callback runs on the loop, never before submit() returns.
  virtual void submit(FileOperation operation) = 0;
  /// File::async_write_alone(): executes on the loop's thread while such writes are fast; returns true if it does.
  bool submit_alone(FileOperation operation);
  /// For files that are destroyed after their loop has stopped: blocks until the kernel is done with the memory of
  /// everything in flight. The callbacks are never run.
  virtual void drain() = 0;

 private:
  void execute(FileOperation operation);

  Loop& loop_;
  AdaptiveChoice brief_;  ///< whether the next write is likely to be fast
};

}  // namespace walrus::io
