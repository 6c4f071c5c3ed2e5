// One session's reservation in the ResponseBudget, for the response to its next FETCH.
//
// Happy path: reserve() before the FETCH is submitted; on_reply() with its size; release_if_done() when the reply is on
// its way, or the FETCH waits for records. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace walrus::net {

class ClientSession;
class SessionGroup;

class ResponseReservation {
 public:
  ResponseReservation(SessionGroup& group, ClientSession& session) : group_(group), session_(session) {}

  /// For a protocol that does not fix the size of a response: limits::kMaxReadBytes, or twice the last response if the
  /// client has read that one and no other client had to wait meanwhile. It saves a consumer round trips.
  std::uint32_t allowed_bytes() const;
  /// Whether a FETCH of up to `max_bytes` may be submitted; `max_bytes` may be lowered. False: other clients come
  /// first, or this one must read its earlier responses; the session gets a turn when it may try again.
  bool reserve(std::uint32_t& max_bytes);
  void on_reply(std::size_t bytes) { last_reply_bytes_ = bytes; }

  /// Releases the reservation once no FETCH is in flight any more.
  void release_if_done();
  void release();
  /// A FETCH was submitted since the reservation was made.
  bool used() const { return used_; }

  /// A FETCH waits until the client has read the earlier responses; then the group calls on_client_caught_up().
  bool awaits_client() const { return awaits_client_; }
  void on_client_caught_up();

 private:
  /// Bytes of the reply to a FETCH that asks for `max_bytes`.
  /// `is_cut`: the client has asked for more, and its first batch is sent whole.
  std::size_t expected_reply(std::size_t max_bytes, bool is_cut) const;
  void enter(std::size_t bytes);
  bool on_granted(std::size_t bytes);

  SessionGroup& group_;
  ClientSession& session_;
  std::size_t bytes_ = 0;
  std::uint64_t round_ = 0;      // ResponseBudget::round() when the bytes were reserved
  std::uint64_t conflicts_ = 0;  // ResponseBudget::conflicts() when the bytes were reserved
  bool used_ = false;
  bool awaits_budget_ = false;  // on_granted() will be called
  bool awaits_client_ = false;
  std::optional<std::size_t> last_reply_bytes_;
};

}  // namespace walrus::net
