// The outcomes of the records that produce has sent. Thread-safe, since the producer calls back on its own thread.
#pragma once

#include <sys/eventfd.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <unistd.h>
#include <utility>

#include "walrus/client/result.h"

namespace walrus::cli {

class Tally {
 public:
  struct Counts {
    std::uint64_t acknowledged = 0;
    std::uint64_t bytes = 0;  // of acknowledged records
    std::uint64_t refused = 0;
    std::uint64_t unknown = 0;
    std::uint64_t not_sent = 0;
    std::optional<std::uint64_t> first_unacknowledged;  // a line number
    std::optional<client::Error> failure;               // the first failure
  };

  Tally() : failed_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}
  ~Tally() { ::close(failed_); }
  Tally(const Tally&) = delete;
  Tally& operator=(const Tally&) = delete;

  /// Readable once something has failed.
  int failed_descriptor() const { return failed_; }

  /// Bytes of the records in flight, plus one for each record.
  std::size_t bytes_in_flight() const { return in_flight_; }
  void sent(std::size_t bytes) { in_flight_ += bytes + 1; }
  /// Call it after stored() or failed().
  void answered(std::size_t bytes) { in_flight_ -= bytes + 1; }

  void stored(std::size_t bytes) {
    const std::scoped_lock lock(mutex_);
    ++counts_.acknowledged;
    counts_.bytes += bytes;
  }

  void failed(std::uint64_t line, client::Error error) {
    const std::scoped_lock lock(mutex_);
    ++count_of(error.kind);
    counts_.first_unacknowledged = std::min(line, counts_.first_unacknowledged.value_or(line));
    fail(std::move(error));
  }

  void fail_reading(client::Error error) {
    const std::scoped_lock lock(mutex_);
    fail(std::move(error));
  }

  Counts counts() const {
    const std::scoped_lock lock(mutex_);
    return counts_;
  }

 private:
  std::uint64_t& count_of(client::ErrorKind kind) {
    switch (kind) {
      case client::ErrorKind::kOutcomeUnknown:
        return counts_.unknown;
      case client::ErrorKind::kCannotConnect:
      case client::ErrorKind::kNotSent:
      case client::ErrorKind::kOverloaded:
      case client::ErrorKind::kClosed:
        return counts_.not_sent;
      default:
        return counts_.refused;
    }
  }

  void fail(client::Error error) {
    if (counts_.failure) return;
    counts_.failure = std::move(error);
    ::eventfd_write(failed_, 1);
  }

  const int failed_;
  std::atomic<std::size_t> in_flight_ = 0;
  mutable std::mutex mutex_;
  Counts counts_;
};

}  // namespace walrus::cli
