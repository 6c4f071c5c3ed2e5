#include "io/posix_file.h"

#include <sys/stat.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/limits.h"
#include "io/system_error.h"

namespace walrus::io {
namespace {

constexpr std::size_t kPrewriteBytes = limits::kMiB;

/// Writes all of `bytes`; 0 or an errno value.
int write_fully(int fd, std::uint64_t position, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(position));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    if (written == 0) return EIO;
    position += static_cast<std::uint64_t>(written);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

int write_zeros(int fd, std::uint64_t position, std::uint64_t end) {
  const std::unique_ptr<char, decltype(&std::free)> zeros(
      static_cast<char*>(std::aligned_alloc(limits::kDirectAlignment, kPrewriteBytes)), &std::free);
  if (!zeros) return ENOMEM;
  std::memset(zeros.get(), 0, kPrewriteBytes);
  while (position < end) {
    const std::size_t size = std::min<std::uint64_t>(kPrewriteBytes, end - position);
    if (const int error = write_fully(fd, position, {zeros.get(), size})) return error;
    position += size;
  }
  return 0;
}

/// Asks cachestat(2), which Linux has from 6.5 on. Where that is missing or forbidden, the range may be cached.
bool may_be_cached(int fd, std::uint64_t position, std::uint64_t size) {
  constexpr long kCachestat = 451;  // on all architectures; Debian 12's headers lack it
  static const auto page_bytes = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  static std::atomic<bool> is_missing = false;
  if (is_missing) return true;
  const std::array<std::uint64_t, 2> range{position, size};
  std::array<std::uint64_t, 5> counts{};  // the first is that of the cached pages
  if (syscall(kCachestat, fd, range.data(), counts.data(), 0) != 0) {
    if (errno == ENOSYS) is_missing = true;
    return true;
  }
  return counts[0] > (position + size - 1) / page_bytes - position / page_bytes;
}

}  // namespace

PosixFile::~PosixFile() {
  if (handle_.in_flight > 0) queue_->drain();
}

void PosixFile::before_read() {
  if (read_ahead_to_turn_off_ && read_ahead_to_turn_off_.exchange(false)) {
    (void)posix_fadvise(handle_.fd, 0, 0, POSIX_FADV_RANDOM);
  }
}

Result<std::size_t> PosixFile::read(std::uint64_t position, char* into, std::size_t size) {
  before_read();
  FileOperation operation{.kind = FileOperation::Kind::kRead, .file = &handle_, .size = size};
  while (true) {
    const ssize_t got = pread(handle_.fd, into + operation.transferred, size - operation.transferred,
                              static_cast<off_t>(position + operation.transferred));
    if (got < 0 && errno != EINTR) return fail(system_error(errno, "read", handle_.path));
    if (operation.advance(got < 0 ? -EINTR : got)) return operation.transferred;
  }
}

Status PosixFile::write(std::uint64_t position, std::string_view bytes) {
  if (const int error = write_fully(handle_.fd, position, bytes)) {
    return fail(system_error(error, "write", handle_.path));
  }
  return {};
}

Status PosixFile::sync() {
  while (fdatasync(handle_.fd) != 0) {
    if (errno != EINTR) return fail(system_error(errno, "sync", handle_.path));
  }
  return {};
}

Status PosixFile::truncate(std::uint64_t size) {
  while (ftruncate(handle_.fd, static_cast<off_t>(size)) != 0) {
    if (errno != EINTR) return fail(system_error(errno, "truncate", handle_.path));
  }
  return {};
}

Result<std::uint64_t> PosixFile::size() {
  struct stat status{};
  if (fstat(handle_.fd, &status) != 0) return fail(system_error(errno, "stat", handle_.path));
  return static_cast<std::uint64_t>(status.st_size);
}

Status PosixFile::prewrite(std::uint64_t size) {
  WALRUS_ASSIGN(const std::uint64_t present, this->size());
  if (present < size) {
    // One extent if the filesystem can; without it the writes below allocate. A lack of space fails here already. The
    // size grows only with the zeros, so that a crash halfway through is detected.
    const int allocated =
        fallocate(handle_.fd, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(present), static_cast<off_t>(size - present));
    if (allocated != 0 && errno != EOPNOTSUPP && errno != EINTR && errno != ENOSYS) {
      return fail(system_error(errno, "allocate", handle_.path));
    }
    // A descriptor without O_DSYNC, so that one sync at the end is enough. It uses O_DIRECT if the main one does.
    const std::string self = "/proc/self/fd/" + std::to_string(handle_.fd);
    const int relaxed = ::open(self.c_str(), O_WRONLY | O_CLOEXEC | (handle_.direct ? O_DIRECT : 0));
    const int error = write_zeros(relaxed >= 0 ? relaxed : handle_.fd, present, size);
    if (relaxed >= 0) close(relaxed);
    if (error != 0) return fail(system_error(error, "prewrite", handle_.path));
  }
  return sync();
}

/// On recent kernels a read with RWF_NOWAIT starts to fetch the pages that it misses, so the cache is asked first.
std::optional<std::size_t> PosixFile::read_cached(std::uint64_t position, char* into, std::size_t size) {
  if (handle_.direct || size == 0 || !may_be_cached(handle_.fd, position, size)) return std::nullopt;
  before_read();
  std::size_t read = 0;
  while (read < size) {
    const iovec rest{into + read, size - read};
    const ssize_t got = preadv2(handle_.fd, &rest, 1, static_cast<off_t>(position + read), RWF_NOWAIT);
    if (got < 0) return std::nullopt;
    // Linux 5.9 and 5.10 also return 0 for a page that is not cached.
    if (got == 0) return this->size() == position + read ? std::optional(read) : std::nullopt;
    read += static_cast<std::size_t>(got);
  }
  return read;
}

void PosixFile::will_read(std::uint64_t position, std::uint64_t size) {
  (void)posix_fadvise(handle_.fd, static_cast<off_t>(position), static_cast<off_t>(size), POSIX_FADV_WILLNEED);
}

void PosixFile::drop_cached(std::uint64_t position, std::uint64_t size) {
  (void)posix_fadvise(handle_.fd, static_cast<off_t>(position), static_cast<off_t>(size), POSIX_FADV_DONTNEED);
}

FileOperation PosixFile::write_operation(std::uint64_t position, std::string_view bytes, Done done) {
  return {.kind = FileOperation::Kind::kWrite,
          .file = &handle_,
          .position = position,
          .memory = const_cast<char*>(bytes.data()),  // a write only reads it
          .size = bytes.size(),
          .done = std::move(done)};
}

void PosixFile::submit(FileOperation operation) {
  WALRUS_ASSERT(queue_ != nullptr, "opened without a loop");
  ++handle_.in_flight;
  queue_->submit(std::move(operation));
}

void PosixFile::async_write(std::uint64_t position, std::string_view bytes, Done done) {
  submit(write_operation(position, bytes, std::move(done)));
}

bool PosixFile::async_write_alone(std::uint64_t position, std::string_view bytes, Done done) {
  WALRUS_ASSERT(queue_ != nullptr, "opened without a loop");
  ++handle_.in_flight;
  return queue_->submit_alone(write_operation(position, bytes, std::move(done)));
}

void PosixFile::async_write_back(std::uint64_t position, std::uint64_t size, Done done) {
  submit({.kind = FileOperation::Kind::kWriteBack,
          .file = &handle_,
          .position = position,
          .size = size,
          .done = std::move(done)});
}

void PosixFile::async_read(std::uint64_t position, char* into, std::size_t size, ReadDone done) {
  before_read();
  submit({.kind = FileOperation::Kind::kRead,
          .file = &handle_,
          .position = position,
          .memory = into,
          .size = size,
          .done = std::move(done)});
}

void PosixFile::async_sync(Done done) {
  submit({.kind = FileOperation::Kind::kSync, .file = &handle_, .done = std::move(done)});
}

bool PosixFile::async_allocate(std::uint64_t position, std::uint64_t size, Done done) {
  submit({.kind = FileOperation::Kind::kAllocate,
          .file = &handle_,
          .position = position,
          .size = size,
          .done = std::move(done)});
  return true;
}

void PosixFile::async_sync_directory(Done done) {
  submit({.kind = FileOperation::Kind::kSyncDirectory, .file = &handle_, .done = std::move(done)});
}

}  // namespace walrus::io
