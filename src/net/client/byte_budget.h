// A semaphore of bytes that the connections of one shard share. With only a limit
// per connection, each of thousands could use many MiB. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

namespace walrus::net {

class ByteBudget {
 public:
  /// Runs once, when the bytes have been reserved. It returns whether they are still wanted.
  using Granted = std::function<bool()>;

  explicit ByteBudget(std::size_t limit) : limit_(limit) {}
  virtual ~ByteBudget() = default;

  /// False when the bytes do not fit, or other reservations are waiting.
  bool try_reserve(std::size_t bytes);
  /// `granted` runs during a later release(). Waiters are served by their rank, and then in the order of the calls.
  void wait(std::size_t bytes, Granted granted, std::int64_t rank = 0) {
    waiters_.emplace(rank, Waiter{bytes, std::move(granted)});
  }
  void release(std::size_t bytes);

  std::size_t reserved() const { return reserved_; }
  std::size_t waiters() const { return waiters_.size(); }
  bool has_waiters() const { return !waiters_.empty(); }

 protected:
  struct Waiter {
    std::size_t bytes;
    Granted granted;
  };

  /// One reservation may exceed the limit if it is the only one, or it would wait for ever.
  virtual bool fits(std::size_t bytes) const { return reserved_ == 0 || reserved_ + bytes <= limit_; }
  std::size_t next_bytes() const { return waiters_.begin()->second.bytes; }  ///< REQUIRES: has_waiters()
  /// Serves the waiters that fit now.
  void grant();

  const std::size_t limit_;
  std::size_t reserved_ = 0;
  std::multimap<std::int64_t, Waiter> waiters_;

 private:
  bool granting_ = false;
};

}  // namespace walrus::net
