// The processors and the memory that this process may use: a container gets less than its machine has. Blocking; any
// thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

namespace walrus::server {

struct ProcessLimits {
  std::uint32_t processors = UINT32_MAX;
  std::uint64_t memory_bytes = UINT64_MAX;

  friend bool operator==(const ProcessLimits&, const ProcessLimits&) = default;
};

/// The lowest limits of the process's control groups and their ancestors, in version 1 or 2. `membership` has the
/// content of /proc/self/cgroup, and `root` is where the groups are mounted. A quota of 1.5 processors counts as 2.
ProcessLimits cgroup_limits(const std::string& membership, const std::string& root);

/// Returns a function that tells the processor time which those groups and `processors` grant in a second. It reads the
/// quotas again at each call.
std::function<std::chrono::nanoseconds()> processor_grant(const std::string& membership, const std::string& root,
                                                          std::uint32_t processors);
std::function<std::chrono::nanoseconds()> own_processor_grant();

/// The limits of this process, from its control groups, its CPU affinity mask and the machine's memory.
ProcessLimits own_limits();

}  // namespace walrus::server
