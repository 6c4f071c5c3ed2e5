// The pending requests of one connection: responses arrive by slot number in any order, and are written in the order of
// the requests.
//
// Happy path: open() numbers a request; complete() for the oldest pending one writes its frame to the output, with the
// completed frames that follow it; any other response is kept until its turn.
//
// Memory is bounded in advance: each request is opened with a charge, the bytes that it may need (its payload, or its
// largest possible response), and the owner opens no more when the sum is too high. A request that waits for records is
// parked, and is charged almost nothing. The ring grows with the number of pending requests and allocates nothing in a
// steady state; release() frees it.
//
// One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "net/client/output_queue.h"
#include "net/client/request_timer.h"

namespace walrus::net {

/// The bytes of a response, in three parts that follow each other. All are valid only during the call that passes them.
struct Response {
  std::string_view head = {};
  std::string_view payload = {};
  std::span<const SharedBytes> body = {};  ///< large pieces are sent without a copy
};

class ResponseQueue {
 public:
  /// The slot number of the next request: 0, 1, 2 … `refusable`: it changes nothing, so an error may replace its
  /// response.
  std::uint64_t open(std::size_t charge, bool refusable = false);
  /// As open(), for a write of which `bytes` were admitted.
  std::uint64_t open_write(std::size_t charge, std::size_t bytes) {
    const std::uint64_t slot = open(charge);
    at(slot).write_bytes = static_cast<std::uint32_t>(bytes);
    has_writes_ = bytes > 0;
    return slot;
  }
  /// The request needs more than it was opened with. Does nothing once it is completed.
  void add_charge(std::uint64_t slot, std::size_t bytes) {
    if (slot < head_ || at(slot).completed) return;
    at(slot).charge += bytes;
    charged_bytes_ += bytes;
  }
  struct Written {
    std::uint64_t bytes = 0;
    io::TimePoint begun = {};  ///< of the last of them
  };
  /// The writes that have completed since the last call.
  Written take_written() { return std::exchange(written_, {}); }
  bool refusable(std::uint64_t slot) { return at(slot).refusable; }

  /// The request waits, and counts as `charge` bytes until it completes. Does nothing for a parked request.
  void park(std::uint64_t slot, std::size_t charge);

  /// The request may wait for records, so its duration says nothing about the node. park() implies it.
  void leave_untimed(std::uint64_t slot) { at(slot).begun = RequestTimer::kUntimed; }
  RequestTimer& timer() { return timer_; }

  /// Appends to `output` the frames whose turn has come. Each slot is completed once.
  void complete(std::uint64_t slot, const Response& response, OutputQueue& output);

  /// Requests whose frames are not written yet.
  std::size_t size() const { return static_cast<std::size_t>(tail_ - head_); }
  bool empty() const { return head_ == tail_; }
  /// Requests that are neither completed nor parked.
  std::size_t in_flight() const { return in_flight_; }
  /// The charges of pending requests, plus kept_bytes().
  std::size_t buffered_bytes() const { return charged_bytes_ + kept_bytes_; }
  /// The memory of the pending requests, if they are writes. Protocols do not mix those with other requests.
  std::size_t write_memory() const { return has_writes_ ? charged_bytes_ + in_flight_ * kWriteOverheadBytes : 0; }
  /// Bytes of the responses that wait for earlier ones.
  std::size_t kept_bytes() const { return kept_bytes_; }

  std::size_t allocated_bytes() const { return ring_.capacity() * sizeof(Slot); }

  /// Frees the ring when it is empty.
  void release();

 private:
  /// What a write takes on its way to the leader, besides its bytes.
  static constexpr std::size_t kWriteOverheadBytes = 128;

  struct Slot {
    bool completed = false;
    bool parked = false;
    bool refusable = false;
    std::uint32_t write_bytes = 0;
    std::size_t charge = 0;  // bytes charged until the request completes; then the size of its kept response
    io::TimePoint begun = {};
    std::string payload;  // of a response that is kept
    std::vector<SharedBytes> body;
  };
  Slot& at(std::uint64_t slot) { return ring_[slot & (ring_.size() - 1)]; }
  void grow();
  void write_kept(OutputQueue& output);

  std::vector<Slot> ring_;  // size a power of two, or none; slot n lies at n modulo size
  std::uint64_t head_ = 0;  // oldest slot whose frame is not written
  std::uint64_t tail_ = 0;  // next slot to open
  std::size_t in_flight_ = 0;
  std::size_t charged_bytes_ = 0;
  std::size_t kept_bytes_ = 0;
  bool has_writes_ = false;
  Written written_;
  RequestTimer timer_;
};

}  // namespace walrus::net
