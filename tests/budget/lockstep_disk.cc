#include "tests/budget/lockstep_disk.h"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <thread>

namespace walrus::budget {
namespace {

constexpr auto kTimeout = std::chrono::minutes(1);
constexpr auto kPause = std::chrono::microseconds(200);

/// Each entry that the kernel takes from the submission queue adds one to the completion queue in the end.
bool has_operations_in_flight(const std::string& info_file) {
  std::ifstream info(info_file);
  std::string taken;
  std::string completed;
  for (std::string word; info >> word;) {
    if (word == "SqHead:") info >> taken;
    if (word == "CqTail:") info >> completed;
  }
  return taken != completed;
}

}  // namespace

OpenRings::OpenRings() {
  for (const auto& descriptor : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code ignored;
    if (std::filesystem::read_symlink(descriptor, ignored) != "anon_inode:[io_uring]") continue;
    info_files_.push_back("/proc/self/fdinfo/" + descriptor.path().filename().string());
  }
}

void OpenRings::await_operations() const {
  const auto deadline = std::chrono::steady_clock::now() + kTimeout;
  for (const std::string& info_file : info_files_) {
    while (has_operations_in_flight(info_file)) {
      if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error("the disk has stopped answering");
      std::this_thread::sleep_for(kPause);
    }
  }
}

}  // namespace walrus::budget
