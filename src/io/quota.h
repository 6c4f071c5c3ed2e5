// The disk quotas of this process's user and group. statvfs() shows project quotas, but not these two kinds. Any
// thread.
#pragma once

#include <cstdint>
#include <string>

#include "io/file.h"

namespace walrus::io {

/// The limits of one user or group on one file system, and its use of them. 0 means no limit.
struct Quota {
  struct Limit {
    std::uint64_t soft = 0;  ///< counts like the hard one, which it becomes after a grace period
    std::uint64_t hard = 0;
    std::uint64_t used = 0;
  };
  Limit bytes;
  Limit inodes;
};

/// What is left of `space` for an owner with this quota.
DiskSpace within(DiskSpace space, const Quota& quota);

/// As within(), with the quotas that the kernel has for `directory`. With Linux before 5.14, or under a seccomp filter,
/// no quotas are found. A file system without quotas, identified by `file_system`, is not asked again for some seconds.
DiskSpace within_own_quotas(DiskSpace space, const std::string& directory, std::uint64_t file_system);

}  // namespace walrus::io
