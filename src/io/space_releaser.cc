#include "io/space_releaser.h"

#include <sys/stat.h>

#include <chrono>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>
#include <utility>

namespace walrus::io {
namespace {

constexpr std::size_t kMaxWaitingFiles = 64;
constexpr off_t kStepBytes = 2 << 20;
constexpr auto kStepPause = std::chrono::milliseconds(2);

/// The kernel grants a write lease only if no other descriptor has the file open.
bool is_open_only_here(int fd) { return fcntl(fd, F_SETLEASE, F_WRLCK) == 0 && fcntl(fd, F_SETLEASE, F_UNLCK) == 0; }

bool is_synced(const std::string& directory) {
  const int fd = open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool synced = fsync(fd) == 0;
  close(fd);
  return synced;
}

}  // namespace

SpaceReleaser::~SpaceReleaser() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void SpaceReleaser::release(int fd, std::string directory) {
  std::unique_lock lock(mutex_);
  if (waiting_.size() == kMaxWaitingFiles) {
    lock.unlock();
    close(fd);
    return;
  }
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
  waiting_.push_back({fd, std::move(directory)});
  changed_.notify_one();
}

void SpaceReleaser::run() {
  pthread_setname_np(pthread_self(), "space releaser");
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
    if (waiting_.empty()) return;
    const Removed file = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    shorten(file);
    close(file.fd);
  }
}

void SpaceReleaser::shorten(const Removed& file) const {
  struct stat status{};
  if (fstat(file.fd, &status) != 0 || status.st_nlink != 0 || !is_open_only_here(file.fd)) return;
  if (stopping_ || !is_synced(file.directory)) return;
  for (off_t size = status.st_size - kStepBytes; size > 0 && !stopping_; size -= kStepBytes) {
    if (ftruncate(file.fd, size) != 0) return;
    std::this_thread::sleep_for(kStepPause);
  }
}

}  // namespace walrus::io
