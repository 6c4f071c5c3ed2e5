// One connection of a load: a non-blocking socket with its output and input, and the start time of each request in
// flight. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "bench/codec.h"
#include "client/stream.h"

namespace walrus::bench {

/// Monotonic nanoseconds.
using Nanoseconds = std::int64_t;
Nanoseconds monotonic_now();

struct PendingRequest {
  Nanoseconds began = 0;  ///< when it was sent; in an open loop, when it was due
  std::uint32_t topic = 0;
  RequestKind kind = RequestKind::kPut;
};

class Lane {
 public:
  /// `number` is different for each lane of a run.
  Lane(std::unique_ptr<client::Stream> stream, std::size_t number) : stream_(std::move(stream)), number_(number) {}

  int socket() const { return stream_->descriptor(); }
  std::size_t in_flight() const { return pending_.size(); }
  bool broken() const { return !break_reason_.empty(); }
  const std::string& break_reason() const { return break_reason_; }
  /// True when the socket did not take all bytes: call send() when it is writable.
  bool blocked() const { return sent_ < out_.size(); }

  /// Call it before the first request.
  void greet(const Codec& codec) { out_ += codec.greeting(number_); }
  void queue(const Codec& codec, const PendingRequest& request);
  void send();
  /// Reads once. Afterwards call take_answer() until it returns false, and repeat both while has_buffered_input() is
  /// true.
  void receive();
  bool has_buffered_input() const { return !broken() && stream_->has_buffered_input(); }
  /// The next answer and its request. An invalid reply breaks the lane.
  bool take_answer(const Codec& codec, Answer& answer, PendingRequest& request);

 private:
  void break_off(std::string reason);

  std::unique_ptr<client::Stream> stream_;
  const std::size_t number_;
  std::string out_;
  std::size_t sent_ = 0;
  std::string in_;
  std::size_t taken_ = 0;
  std::uint64_t queued_ = 0;
  std::deque<PendingRequest> pending_;
  std::string break_reason_;
};

}  // namespace walrus::bench
