// A node's disk that a test can stall or slow down, by creating a file. Link walrus_harness_disk.
#pragma once

#include <map>
#include <string>

namespace walrus::test {

/// An empty field is not used. stalled_disk.cc says what each does.
struct DiskSwitches {
  std::string stalled = {};
  std::string slow = {};
  std::string part_of_path = {};
};

/// For NodeOptions::environment.
inline std::map<std::string, std::string> switched_disk(const DiskSwitches& switches) {
  std::map<std::string, std::string> environment{{"LD_PRELOAD", STALLED_DISK},
                                                 {"WALRUS_DISABLE_IO_URING", "1"},
                                                 {"STALLED_DISK_SWITCH", switches.stalled},
                                                 {"SLOW_DISK_SWITCH", switches.slow},
                                                 {"STALLED_DISK_PATH", switches.part_of_path}};
  std::erase_if(environment, [](const auto& variable) { return variable.second.empty(); });
  return environment;
}

}  // namespace walrus::test
