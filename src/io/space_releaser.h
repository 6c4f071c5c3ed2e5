// Frees the blocks of removed files, on a thread of its own and in steps. Freeing a segment's blocks at once stalls the
// caller for half a second, and on a file system that discards freed blocks it stalls the whole disk.
//
// A file is shortened only when its removal is durable, it has no other name, and nobody else has it open. Otherwise it
// is just closed. Any thread.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <string>
#include <thread>

namespace walrus::io {

class SpaceReleaser {
 public:
  SpaceReleaser() = default;
  /// Frees the rest at once.
  ~SpaceReleaser();
  SpaceReleaser(const SpaceReleaser&) = delete;
  SpaceReleaser& operator=(const SpaceReleaser&) = delete;

  /// Takes `fd`, a file that is open for writing and was removed from `directory`. If too many files wait, `fd` is
  /// closed at once.
  void release(int fd, std::string directory);

 private:
  struct Removed {
    int fd;
    std::string directory;
  };
  void run();
  void shorten(const Removed& file) const;

  std::atomic<bool> stopping_ = false;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Removed> waiting_;
  std::thread thread_;  // started by the first file
};

}  // namespace walrus::io
