// The disk quotas of this process's user and group. statvfs() shows those of projects, but not these. Any thread.
#pragma once

#include <cstdint>
#include <string>

#include "io/file.h"

namespace walrus::io {

/// The limits of one user or group on one file system, and its use of them. A limit of 0 is none.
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

/// The same with the quotas that the kernel has for `directory`. Linux before 5.14, or a seccomp filter, tells none.
/// A file system that has none, by its id, is not asked again for some seconds.
DiskSpace within_own_quotas(DiskSpace space, const std::string& directory, std::uint64_t file_system);

}  // namespace walrus::io
