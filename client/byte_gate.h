// A memory budget for a queue. A thread that wants to add bytes waits until they fit. Threads are admitted in order of
// arrival; otherwise small records could starve a large one. A record larger than the limit is admitted when the queue
// is empty. Any thread.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>

namespace walrus::client {

class ByteGate {
 public:
  explicit ByteGate(std::size_t limit) : limit_(limit) {}

  void enter(std::size_t bytes) {
    std::unique_lock lock(mutex_);
    const std::uint64_t turn = arrived_++;
    space_freed_.wait(lock, [&] { return turn == admitted_ && fits(bytes); });
    ++admitted_;
    overtaken_bytes_ = 0;
    admitted_bytes_ += bytes;
    if (admitted_ != arrived_) space_freed_.notify_all();
  }

  /// False when the caller would have to wait.
  bool try_enter(std::size_t bytes) {
    const std::scoped_lock lock(mutex_);
    if (!fits(bytes)) return false;
    // The caller may overtake waiting threads, but only by `limit_` bytes until the next of them is admitted.
    if (admitted_ != arrived_) {
      if (overtaken_bytes_ + bytes > limit_) return false;
      overtaken_bytes_ += bytes;
    }
    admitted_bytes_ += bytes;
    return true;
  }

  void leave(std::size_t bytes) {
    {
      const std::scoped_lock lock(mutex_);
      admitted_bytes_ -= bytes;
    }
    space_freed_.notify_all();
  }

 private:
  bool fits(std::size_t bytes) const { return admitted_bytes_ == 0 || admitted_bytes_ + bytes <= limit_; }

  const std::size_t limit_;
  std::mutex mutex_;
  std::condition_variable space_freed_;
  std::size_t admitted_bytes_ = 0;
  std::uint64_t arrived_ = 0;
  std::uint64_t admitted_ = 0;
  std::size_t overtaken_bytes_ = 0;  // bytes that overtook waiting threads since the last of them was admitted
};

}  // namespace walrus::client
