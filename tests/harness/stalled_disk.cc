// Preloaded into a walrusd (LD_PRELOAD, WALRUS_DISABLE_IO_URING=1): while the file named by STALLED_DISK_SWITCH exists,
// nothing that is written to a file comes to an end, as on a disk that has stopped answering. While that of
// SLOW_DISK_SWITCH exists, each write and each sync takes 25 ms. With STALLED_DISK_PATH, this holds only for
// files whose path contains that text.
#include <sys/types.h>

#include <cstdlib>
#include <dlfcn.h>
#include <filesystem>
#include <string>
#include <system_error>
#include <time.h>
#include <unistd.h>

namespace {

bool is_affected(int fd) {
  static const char* const part = std::getenv("STALLED_DISK_PATH");
  if (part == nullptr) return true;
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), ignored).native().contains(part);
}

void wait_for_the_disk(int fd) {
  if (!is_affected(fd)) return;
  static const char* const file = std::getenv("STALLED_DISK_SWITCH");
  constexpr timespec kPause{.tv_sec = 0, .tv_nsec = 5'000'000};
  while (file != nullptr && ::access(file, F_OK) == 0) ::nanosleep(&kPause, nullptr);
  static const char* const slow = std::getenv("SLOW_DISK_SWITCH");
  constexpr timespec kSlow{.tv_sec = 0, .tv_nsec = 25'000'000};
  if (slow != nullptr && ::access(slow, F_OK) == 0) ::nanosleep(&kSlow, nullptr);
}

template <class Function>
Function next(const char* name) {
  return reinterpret_cast<Function>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

[[gnu::visibility("default")]] ssize_t pwrite(int fd, const void* bytes, size_t size, off_t position) {
  static const auto real = next<ssize_t (*)(int, const void*, size_t, off_t)>("pwrite");
  wait_for_the_disk(fd);
  return real(fd, bytes, size, position);
}

[[gnu::visibility("default")]] ssize_t pwrite64(int fd, const void* bytes, size_t size, off64_t position) {
  static const auto real = next<ssize_t (*)(int, const void*, size_t, off64_t)>("pwrite64");
  wait_for_the_disk(fd);
  return real(fd, bytes, size, position);
}

[[gnu::visibility("default")]] int fdatasync(int fd) {
  static const auto real = next<int (*)(int)>("fdatasync");
  wait_for_the_disk(fd);
  return real(fd);
}

}  // extern "C"
