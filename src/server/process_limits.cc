#include "server/process_limits.h"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sched.h>
#include <sstream>
#include <thread>

#include "base/limits.h"
#include "base/log.h"

namespace walrus::server {
namespace {

/// What a shard's queues and caches take when they are all full, with the buffers of its clients.
constexpr std::uint64_t kMemoryPerShard = 384 * limits::kMiB;

std::string content_of(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// A missing file, "max" and -1 are no limit.
void apply_group(const std::string& directory, ProcessLimits& lowest) {
  for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
    std::int64_t bytes = 0;
    std::istringstream(content_of(directory + name)) >> bytes;
    if (bytes > 0) lowest.memory_bytes = std::min(lowest.memory_bytes, static_cast<std::uint64_t>(bytes));
  }
  std::int64_t quota = 0;
  std::int64_t period = 0;
  std::istringstream(content_of(directory + "/cpu.max") + content_of(directory + "/cpu.cfs_quota_us") +
                     content_of(directory + "/cpu.cfs_period_us")) >>
      quota >> period;
  if (quota <= 0 || period <= 0) return;
  lowest.processors = static_cast<std::uint32_t>(std::min<std::int64_t>(lowest.processors, (quota - 1) / period + 1));
}

}  // namespace

/// A container often has its own group mounted as the root, and then the path of its membership does not exist there.
ProcessLimits cgroup_limits(const std::string& membership, const std::string& root) {
  ProcessLimits lowest;
  std::istringstream lines(membership);
  for (std::string id, controllers, path;
       std::getline(lines, id, ':') && std::getline(lines, controllers, ':') && std::getline(lines, path);) {
    const std::string mount = controllers.empty() ? root : root + "/" + controllers;
    for (std::size_t slash = path.size(); slash != std::string::npos; slash = path.rfind('/')) {
      path.resize(slash);
      apply_group(mount + path, lowest);
    }
  }
  return lowest;
}

ProcessLimits own_limits() {
  ProcessLimits granted = cgroup_limits(content_of("/proc/self/cgroup"), "/sys/fs/cgroup");
  cpu_set_t allowed;
  const bool has_mask = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0;
  const auto processors = has_mask ? static_cast<unsigned>(CPU_COUNT(&allowed)) : std::thread::hardware_concurrency();
  granted.processors = std::min(granted.processors, processors);
  return granted;
}

SizedDefaults defaults_within(const ProcessLimits& granted) {
  // The other half of the processors is left to the kernel, for the network and synced writes
  // (docs/internals/adr/0011).
  const std::uint64_t shards = std::min<std::uint64_t>(granted.processors / 2, granted.memory_bytes / kMemoryPerShard);
  const std::uint64_t mebibytes = granted.memory_bytes / limits::kMiB;
  const auto share = [mebibytes](std::uint64_t divisor, std::uint64_t most) {
    return std::clamp(mebibytes / divisor * limits::kMiB, limits::kMiB, most);
  };
  // At its peak the metadata takes three times its budget (docs/operating/sizing.md).
  return {.shards = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(shards, 1, limits::kMaxShards)),
          .metadata_bytes = share(3, limits::kMetadataBytes),
          .cleaner_map_bytes = share(8, limits::kKeyMapBytes)};
}

std::size_t max_clients(std::size_t wanted, std::size_t files) {
  const std::size_t client_limit = files - files / 3;
  if (wanted <= client_limit) return wanted;
  log::info("{} client connections at a time instead of {}: the process may have {} files open", client_limit, wanted,
            files);
  return client_limit;
}

}  // namespace walrus::server
