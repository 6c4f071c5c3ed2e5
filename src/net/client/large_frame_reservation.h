// One session's reservation in the ByteBudget for large frames, held until the frame's request has its response. A
// write that the shard's io::Admission counts gives it up when it is admitted.
//
// Sessions that wait are served by fair queueing, as in the Admission. Those whose writes are delayed, as by a topic's
// rate limit, have a budget of their own, and keep their reservation until the response. Otherwise they would fill the
// memory that others need.
//
// Happy path: reserve() while a large frame is incomplete; on_request() and on_taken() when it is complete;
// on_response(); release_if_done() at the end of the turn. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "net/client/fair_order.h"

namespace walrus::net {

class ByteBudget;
class ClientSession;
class SessionGroup;

class LargeFrameReservation {
 public:
  LargeFrameReservation(SessionGroup& group, ClientSession& session) : group_(group), session_(session) {}

  /// Whether an incomplete frame of this size needs a reservation.
  bool is_needed_for(std::size_t bytes) const;
  /// Whether the session may continue to read a frame of `whole` bytes. False: it gets a turn when it may try again.
  /// `awaits_replies`: requests before this one may wait for minutes, or have unsent responses.
  bool reserve(std::size_t whole, bool awaits_replies);
  /// The frame is a request whose response has `slot`.
  void on_request(std::uint64_t slot, bool is_write) {
    if (bytes_ > 0 && !(is_write && ends_at_admission_)) slot_ = taken_ ? slot_ : slot;
  }
  void on_response(std::uint64_t slot) {
    if (slot_ == slot) slot_.reset();
  }
  /// The frame has been parsed, and has left the input buffer.
  void on_taken() { taken_ = true; }
  /// The bytes that are reserved for a frame that is still in the input buffer.
  std::size_t awaited_bytes() const { return taken_ ? 0 : bytes_; }
  /// Restarts the frame's timeout when the session resumes reading after a wait.
  void restart_clock();

  /// Releases the reservation once the frame has been parsed and has its response.
  void release_if_done();
  void release();
  /// Other sessions wait for the budget, and this frame arrives too slowly to keep it. `last_read` is the sweep of its
  /// last byte.
  bool overdue(std::uint64_t last_read) const;

 private:
  void enter(std::size_t bytes);
  bool on_granted(std::size_t bytes);

  SessionGroup& group_;
  ClientSession& session_;
  ByteBudget* budget_ = nullptr;  // of bytes_
  FairOrder::Place place_;
  bool ends_at_admission_ = false;
  std::size_t bytes_ = 0;
  std::uint64_t since_ = 0;            // sweep in which the bytes were reserved, or reading last resumed
  bool taken_ = false;                 // the frame has been parsed
  std::optional<std::uint64_t> slot_;  // slot of the frame's response, while that is pending
  bool waiting_ = false;               // waits for on_granted()
};

}  // namespace walrus::net
