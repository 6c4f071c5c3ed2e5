// Waiting until the other threads of this process have got as far as they can: each waits for a lock, an event or a
// timer. For a test that needs a thread to be inside a blocking call, of which there is no other sign.
#pragma once

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <unistd.h>

#include "tests/harness/eventually.h"

namespace walrus::test {

/// How often each of the other threads has been scheduled; nothing if one can run, or waits for the disk.
inline std::optional<std::string> switches_of_idle_threads() {
  std::string switches;
  for (const auto& thread : std::filesystem::directory_iterator("/proc/self/task")) {
    if (thread.path().filename() == std::to_string(::gettid())) continue;
    std::ifstream status(thread.path() / "status");
    for (std::string line; std::getline(status, line);) {
      if (line.starts_with("State:") && !line.contains("(sleeping)")) return std::nullopt;
      if (line.contains("ctxt_switches")) switches += line;
    }
  }
  return switches;
}

/// False after kTimeout. It reads the states twice, since a thread may wake one whose state was read before its own.
inline bool other_threads_become_idle() {
  return eventually([] {
    const auto first = switches_of_idle_threads();
    return first && first == switches_of_idle_threads();
  });
}

}  // namespace walrus::test
