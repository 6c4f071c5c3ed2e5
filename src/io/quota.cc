#include "io/quota.h"

#include <sys/quota.h>
#include <sys/syscall.h>

#include <algorithm>
#include <chrono>
#include <fcntl.h>
#include <optional>
#include <unistd.h>

namespace walrus::io {
namespace {

/// UINT64_MAX when there is no limit.
std::uint64_t lower_limit(const Quota::Limit& limit) {
  return std::min(limit.soft == 0 ? UINT64_MAX : limit.soft, limit.hard == 0 ? UINT64_MAX : limit.hard);
}

std::uint64_t left_of(const Quota::Limit& limit) {
  const std::uint64_t allowed = lower_limit(limit);
  return allowed == UINT64_MAX ? allowed : allowed - std::min(allowed, limit.used);
}

/// `type` is USRQUOTA or GRPQUOTA.
std::optional<Quota> read_quota(int fd, unsigned type, unsigned id) {
  constexpr std::uint64_t kQuotaBlockBytes = 1024;
  dqblk read{};
  if (syscall(SYS_quotactl_fd, fd, QCMD(unsigned{Q_GETQUOTA}, type), id, &read) != 0) return std::nullopt;
  return Quota{
      .bytes = {read.dqb_bsoftlimit * kQuotaBlockBytes, read.dqb_bhardlimit * kQuotaBlockBytes, read.dqb_curspace},
      .inodes = {read.dqb_isoftlimit, read.dqb_ihardlimit, read.dqb_curinodes}};
}

}  // namespace

DiskSpace within(DiskSpace space, const Quota& quota) {
  if (left_of(quota.bytes) < space.free_bytes) {
    space.size_bytes = std::min(space.size_bytes, lower_limit(quota.bytes));
    space.free_bytes = left_of(quota.bytes);
  }
  space.free_inodes = std::min(space.free_inodes, left_of(quota.inodes));
  return space;
}

DiskSpace within_own_quotas(DiskSpace space, const std::string& directory, std::uint64_t file_system) {
  thread_local std::uint64_t without_quotas = 0;
  thread_local std::chrono::steady_clock::time_point ask_again;
  const auto now = std::chrono::steady_clock::now();
  if (file_system == without_quotas && now < ask_again) return space;
  const int fd = ::open(directory.c_str(), O_PATH | O_CLOEXEC);
  if (fd < 0) return space;
  const auto of_user = read_quota(fd, USRQUOTA, geteuid());
  const auto of_group = read_quota(fd, GRPQUOTA, getegid());
  close(fd);
  if (of_user) space = within(space, *of_user);
  if (of_group) space = within(space, *of_group);
  if (!of_user && !of_group) {
    without_quotas = file_system;
    ask_again = now + std::chrono::seconds(10);
  }
  return space;
}

}  // namespace walrus::io
