#include "server/disk_test.h"

#include <fmt/core.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <memory>
#include <random>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "base/limits.h"

namespace walrus::server {
namespace {

constexpr auto kTimeOfEachTest = std::chrono::seconds(1);
constexpr std::size_t kMaxSyncs = 200;
constexpr std::size_t kSmallWriteBytes = 4 * limits::kKiB;
constexpr std::size_t kLargeWriteBytes = limits::kMiB;
constexpr std::size_t kWritesPerSync = 8;
constexpr std::size_t kMaxTestBytes = 256 * limits::kMiB;

std::unexpected<Error> test_error(const std::string& directory) {
  return fail(ErrorCode::kIo, fmt::format("{}: {}", directory, std::generic_category().message(errno)));
}

/// Appends `bytes` that many times, and syncs. Gives the microseconds that it took; nothing after an error.
std::optional<std::uint64_t> time_synced_writes(int file, std::string_view bytes, std::size_t count) {
  const auto began = std::chrono::steady_clock::now();
  for (std::size_t i = 0; i < count; ++i) {
    if (::write(file, bytes.data(), bytes.size()) < 0) return std::nullopt;
  }
  if (::fdatasync(file) != 0) return std::nullopt;
  return static_cast<std::uint64_t>((std::chrono::steady_clock::now() - began) / std::chrono::microseconds(1)) + 1;
}

const char* file_system_of(const struct statfs& volume) {
  if (volume.f_type == TMPFS_MAGIC) return "tmpfs";
  if (volume.f_type == OVERLAYFS_SUPER_MAGIC) return "overlay";
  return volume.f_type == NFS_SUPER_MAGIC ? "nfs" : "other";
}

}  // namespace

Result<DiskTest> test_disk(const std::string& directory, std::uint64_t reserve_bytes) {
  constexpr std::uint64_t kMaxMicroseconds = kTimeOfEachTest / std::chrono::microseconds(1);
  std::string path = directory + "/self_test.XXXXXX";
  const int file = ::mkostemp(path.data(), O_CLOEXEC);
  if (file < 0) return test_error(directory);
  const std::shared_ptr<void> closer(nullptr, [file](void*) { ::close(file); });
  struct statfs volume{};
  if (::unlink(path.c_str()) != 0 || ::fstatfs(file, &volume) != 0) return test_error(directory);
  std::string bytes(kLargeWriteBytes, '\0');  // random, since a file system may compress
  std::ranges::generate(bytes, [random = std::minstd_rand(std::random_device()())]() mutable {
    return static_cast<char>(random() >> 8U);
  });

  std::vector<std::uint64_t> syncs;
  for (std::uint64_t total_us = 0; syncs.size() < kMaxSyncs && total_us < kMaxMicroseconds; total_us += syncs.back()) {
    const auto took_us = time_synced_writes(file, std::string_view(bytes).substr(0, kSmallWriteBytes), 1);
    if (!took_us) return test_error(directory);
    syncs.push_back(*took_us);
  }
  std::ranges::sort(syncs);
  DiskTest result{.file_system = file_system_of(volume),
                  .median_sync_us = syncs[syncs.size() / 2],
                  .slowest_sync_us = syncs.back()};

  // Files in tmpfs count as the node's memory, and the node refuses writes before its volume is full.
  const auto block_bytes = static_cast<std::uint64_t>(volume.f_bsize);
  const std::uint64_t needed = std::max(volume.f_blocks * block_bytes / 10, reserve_bytes) + 4 * kMaxTestBytes;
  if (result.file_system == "tmpfs" || volume.f_bavail * block_bytes < needed) return result;
  std::uint64_t written = 0;
  std::uint64_t total_us = 0;
  for (; written < kMaxTestBytes && total_us < kMaxMicroseconds; written += kWritesPerSync * bytes.size()) {
    const auto took_us = time_synced_writes(file, bytes, kWritesPerSync);
    if (!took_us) return test_error(directory);
    total_us += *took_us;
    ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
  }
  result.bytes_per_second = written * 1'000'000 / total_us;
  return result;
}

}  // namespace walrus::server
