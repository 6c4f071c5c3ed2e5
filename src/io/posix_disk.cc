#include "io/posix_disk.h"

#include <linux/magic.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "io/posix_file.h"
#include "io/quota.h"
#include "io/system_error.h"
#include "io/uring.h"

namespace walrus::io {
namespace {

constexpr std::size_t kFallbackThreads = 4;
constexpr mode_t kFileMode = 0640;
constexpr mode_t kDirectoryMode = 0750;

int open_retrying(const std::string& path, int flags) {
  int fd = -1;
  do {
    fd = ::open(path.c_str(), flags | O_CLOEXEC, kFileMode);
  } while (fd < 0 && errno == EINTR);
  return fd;
}

int flags_of(OpenOptions::Mode mode) {
  switch (mode) {
    case OpenOptions::Mode::kRead:
      return O_RDONLY;
    case OpenOptions::Mode::kReadWrite:
      return O_RDWR;
    case OpenOptions::Mode::kCreate:
      return O_RDWR | O_CREAT;
    case OpenOptions::Mode::kCreateNew:
      return O_RDWR | O_CREAT | O_EXCL;
  }
  return O_RDONLY;
}

/// Before Linux 5.17 syncfs() does not report all errors, and on some other file systems it does not reach the disk.
bool has_reliable_syncfs(const std::string& path) {
  utsname kernel{};
  struct statfs system{};
  if (uname(&kernel) != 0 || strverscmp(kernel.release, "5.17") < 0 || statfs(path.c_str(), &system) != 0) return false;
  return system.f_type == EXT4_SUPER_MAGIC || system.f_type == XFS_SUPER_MAGIC;
}

/// True for a large file on a volume where nobody waits for its space.
bool is_slow_to_free(const std::string& path) {
  constexpr off_t kLargeBytes = 4 << 20;
  constexpr std::uint64_t kPlentyBytes = 1 << 30;
  struct stat file{};
  struct statvfs volume{};
  return lstat(path.c_str(), &file) == 0 && file.st_size >= kLargeBytes && statvfs(path.c_str(), &volume) == 0 &&
         std::uint64_t{volume.f_bavail} * volume.f_frsize >= kPlentyBytes;
}

class FlockedFile final : public DirectoryLock {
 public:
  explicit FlockedFile(int fd) : fd_(fd) {}
  // Unlocks explicitly: after close() the child of a fork() may still hold the descriptor, and with it the lock.
  ~FlockedFile() override {
    flock(fd_, LOCK_UN);
    close(fd_);
  }
  FlockedFile(const FlockedFile&) = delete;
  FlockedFile& operator=(const FlockedFile&) = delete;

 private:
  const int fd_;
};

}  // namespace

bool PosixDisk::uses_io_uring() const {
  const std::lock_guard lock(mutex_);
  return options_.use_io_uring && !uring_refused_;
}

FileQueue& PosixDisk::queue_for(Loop& loop) {
  const std::lock_guard lock(mutex_);
  std::unique_ptr<FileQueue>& queue = queues_[&loop];
  if (queue) return *queue;
  auto* asio_loop = dynamic_cast<AsioLoop*>(&loop);
  if (options_.use_io_uring && !uring_refused_ && asio_loop != nullptr) {
    auto uring = Uring::open(*asio_loop);
    if (uring) return *(queue = std::move(*uring));
    uring_refused_ = true;
    log::warn("io_uring is unavailable, using threads for file I/O: {}", uring.error().message());
  }
  if (!threads_) threads_ = std::make_unique<DiskThreads>(kFallbackThreads);
  return *(queue = threads_->queue_for(loop));
}

Result<std::unique_ptr<File>> PosixDisk::open(const std::string& path, OpenOptions options, Loop* loop) {
  const int flags = flags_of(options.mode);
  const int sync = options.direct_sync ? O_DSYNC : 0;
  bool direct = options.aligned() && options_.use_direct_io;
  int fd = -1;
  if (direct) {
    fd = open_retrying(path, flags | O_DIRECT | sync);
    // Some filesystems refuse O_DIRECT only after they have created the file, so the retry must not use O_EXCL.
    if (fd < 0 && errno == EINVAL) {
      direct = false;
      fd = open_retrying(path, (flags & ~O_EXCL) | sync);
    }
  } else {
    fd = open_retrying(path, flags | sync);
  }
  if (fd < 0) return fail(system_error(errno, "open", path));
  auto file = std::make_unique<PosixFile>(fd, direct, path, loop != nullptr ? &queue_for(*loop) : nullptr);
  if (options.no_read_ahead && !direct) file->turn_off_read_ahead();
  return file;
}

/// Tries the deepest directory first: usually its parents exist.
Status PosixDisk::make_directories(const std::string& path) {
  if (mkdir(path.c_str(), kDirectoryMode) == 0) return {};
  const std::size_t parent = path.rfind('/');
  if (errno == ENOENT && parent != std::string::npos && parent > 0) {
    WALRUS_TRY(make_directories(path.substr(0, parent)));
    if (mkdir(path.c_str(), kDirectoryMode) == 0) return {};
  }
  if (errno != EEXIST) return fail(system_error(errno, "create directory", path));
  struct stat status{};
  if (stat(path.c_str(), &status) != 0) return fail(system_error(errno, "stat", path));
  if (!S_ISDIR(status.st_mode)) return fail(ErrorCode::kExists, path + " is not a directory");
  return {};
}

Status PosixDisk::rename(const std::string& from, const std::string& to) {
  if (std::rename(from.c_str(), to.c_str()) != 0) return fail(system_error(errno, "rename", from + " to " + to));
  return {};
}

std::size_t PosixDisk::max_open_files() const {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return SIZE_MAX;
  return limit.rlim_cur;
}

Status PosixDisk::remove(const std::string& path) {
  const int fd = is_slow_to_free(path) ? open_retrying(path, O_WRONLY | O_NOFOLLOW) : -1;
  const int error = std::remove(path.c_str()) == 0 ? 0 : errno;
  if (fd >= 0) releaser_.release(fd, path.substr(0, path.rfind('/')));
  if (error != 0) return fail(system_error(error, "remove", path));
  return {};
}

Result<std::vector<std::string>> PosixDisk::list(const std::string& path) {
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(opendir(path.c_str()), &closedir);
  if (!directory) return fail(system_error(errno, "list", path));
  std::vector<std::string> names;
  while (true) {
    errno = 0;
    const dirent* entry = readdir(directory.get());
    if (entry == nullptr && errno != 0) return fail(system_error(errno, "list", path));
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  std::ranges::sort(names);
  return names;
}

Result<bool> PosixDisk::exists(const std::string& path) {
  struct stat status{};
  if (stat(path.c_str(), &status) == 0) return true;
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return fail(system_error(errno, "stat", path));
}

Status PosixDisk::sync_directory(const std::string& path) {
  const int fd = open_retrying(path, O_RDONLY | O_DIRECTORY);
  if (fd < 0) return fail(system_error(errno, "open directory", path));
  int error = 0;
  do {
    error = fsync(fd) == 0 ? 0 : errno;
  } while (error == EINTR);
  close(fd);
  if (error != 0) return fail(system_error(error, "sync directory", path));
  return {};
}

void PosixDisk::async_sync_directory(const std::string& path, Loop& loop, Done done) {
  const int fd = open_retrying(path, O_RDONLY | O_DIRECTORY);
  if (fd < 0) return Disk::async_sync_directory(path, loop, std::move(done));  // which reports why
  const auto directory = std::make_shared<PosixFile>(fd, false, path, &queue_for(loop));
  directory->async_sync_directory(
      [directory, done = std::move(done)](Status synced) mutable { done(std::move(synced)); });
}

Status PosixDisk::sync_together(const std::string& root, const std::function<Changed()>& change) {
  struct stat of_root{};
  if (!has_reliable_syncfs(root) || stat(root.c_str(), &of_root) != 0) return Disk::sync_together(root, change);
  // Opened first: syncfs() reports the errors since then.
  const int fd = open_retrying(root, O_RDONLY | O_DIRECTORY);
  if (fd < 0) return fail(system_error(errno, "open directory", root));
  Changed rest = change();
  // Without a journal, ext4 writes the last blocks after its flush of the disk. fsync() flushes again.
  const int error = syncfs(fd) == 0 && fsync(fd) == 0 ? 0 : errno;
  close(fd);
  if (error != 0) return fail(system_error(error, "sync the file system of", root));
  const auto covered = [&](const std::string& path) {
    struct stat status{};
    return stat(path.c_str(), &status) == 0 && status.st_dev == of_root.st_dev;
  };
  std::erase_if(rest.files, covered);
  std::erase_if(rest.directories, covered);
  return Disk::sync_together(root, [&] { return rest; });
}

Result<DiskSpace> PosixDisk::space(const std::string& path) {
  struct statvfs status{};
  if (statvfs(path.c_str(), &status) != 0) return fail(system_error(errno, "statvfs", path));
  if (status.f_blocks == 0) return fail(ErrorCode::kUnsupported, path + ": the file system does not tell its size");
  const DiskSpace space{.size_bytes = std::uint64_t{status.f_blocks} * status.f_frsize,
                        .free_bytes = std::uint64_t{status.f_bavail} * status.f_frsize,
                        .free_inodes = status.f_files == 0 ? UINT64_MAX : status.f_favail};  // btrfs has no limit
  return within_own_quotas(space, path, status.f_fsid);
}

Result<std::unique_ptr<DirectoryLock>> PosixDisk::lock(const std::string& path) {
  const int fd = open_retrying(path, O_RDWR | O_CREAT);
  if (fd < 0) return fail(system_error(errno, "open", path));
  if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
    const int error = errno;
    close(fd);
    if (error == EWOULDBLOCK) return fail(ErrorCode::kLocked, path);
    return fail(system_error(error, "lock", path));
  }
  return std::make_unique<FlockedFile>(fd);
}

void close_to_other_users(const std::string& directory) {
  struct stat status{};
  if (::stat(directory.c_str(), &status) != 0 || (status.st_mode & S_IRWXO) == 0) return;
  (void)::chmod(directory.c_str(), status.st_mode & ALLPERMS & ~static_cast<mode_t>(S_IRWXO));
}

}  // namespace walrus::io
