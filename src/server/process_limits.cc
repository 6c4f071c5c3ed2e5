#include "server/process_limits.h"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sched.h>
#include <sstream>
#include <thread>
#include <unistd.h>
#include <vector>

namespace walrus::server {
namespace {

std::string content_of(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// The groups of a process and their ancestors. A container often has its own group mounted as the root, and then the
/// path of its membership does not exist there.
std::vector<std::string> group_directories(const std::string& membership, const std::string& root) {
  std::vector<std::string> directories;
  std::istringstream lines(membership);
  for (std::string id, controllers, path;
       std::getline(lines, id, ':') && std::getline(lines, controllers, ':') && std::getline(lines, path);) {
    const std::string mount = controllers.empty() ? root : root + "/" + controllers;
    for (std::size_t slash = path.size(); slash != std::string::npos; slash = path.rfind('/')) {
      path.resize(slash);
      directories.push_back(mount + path);
    }
  }
  return directories;
}

/// A missing file, "max" and -1 are no limit.
double processors_within(const std::string& directory, double processors) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  std::istringstream(content_of(directory + "/cpu.max") + content_of(directory + "/cpu.cfs_quota_us") +
                     content_of(directory + "/cpu.cfs_period_us")) >>
      quota >> period;
  return quota > 0 && period > 0 ? std::min(processors, static_cast<double>(quota) / static_cast<double>(period))
                                 : processors;
}

std::uint32_t allowed_processors() {
  cpu_set_t allowed;
  const bool has_mask = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0;
  return has_mask ? static_cast<unsigned>(CPU_COUNT(&allowed)) : std::thread::hardware_concurrency();
}

}  // namespace

ProcessLimits cgroup_limits(const std::string& membership, const std::string& root) {
  ProcessLimits lowest;
  for (const std::string& directory : group_directories(membership, root)) {
    for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      std::int64_t bytes = 0;
      std::istringstream(content_of(directory + name)) >> bytes;
      if (bytes > 0) lowest.memory_bytes = std::min(lowest.memory_bytes, static_cast<std::uint64_t>(bytes));
    }
    lowest.processors = static_cast<std::uint32_t>(std::ceil(processors_within(directory, lowest.processors)));
  }
  return lowest;
}

std::function<std::chrono::nanoseconds()> processor_grant(const std::string& membership, const std::string& root,
                                                          std::uint32_t processors) {
  std::vector<std::string> directories = group_directories(membership, root);
  std::erase_if(directories, [](const std::string& directory) {
    std::error_code ignored;
    return !std::filesystem::exists(directory + "/cpu.max", ignored) &&
           !std::filesystem::exists(directory + "/cpu.cfs_quota_us", ignored);
  });
  return [directories, processors] {
    double granted = processors;
    for (const std::string& directory : directories) granted = processors_within(directory, granted);
    return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::duration<double>(granted));
  };
}

std::function<std::chrono::nanoseconds()> own_processor_grant() {
  return [membership = std::string(), grant = std::function<std::chrono::nanoseconds()>()]() mutable {
    if (std::string now = content_of("/proc/self/cgroup"); !grant || now != membership) {
      membership = std::move(now);
      grant = processor_grant(membership, "/sys/fs/cgroup", allowed_processors());
    }
    return grant();
  };
}

ProcessLimits own_limits() {
  ProcessLimits granted = cgroup_limits(content_of("/proc/self/cgroup"), "/sys/fs/cgroup");
  granted.processors = std::min(granted.processors, allowed_processors());
  const auto machine_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  granted.memory_bytes = std::min(granted.memory_bytes, machine_bytes);
  return granted;
}

}  // namespace walrus::server
