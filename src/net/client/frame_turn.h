// One session's place in its shard's FrameTurns, and the size of its socket's receive buffer while those are limited.
//
// A flood pauses every connection. One with an incomplete frame waits to be resumed, and then takes turns with the
// others. Frames of up to limits::kTightClientBytes never wait. Loop thread only.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/limits.h"
#include "net/client/fair_order.h"
#include "net/client/frame_turns.h"
#include "net/socket.h"

namespace walrus::net {

class ClientSession;
struct SessionOptions;

class FrameTurn {
 public:
  /// Less than a client has been offered, so the kernel drops its packets, and its TCP waits for a timer.
  static constexpr std::size_t kPausedBuffer = 8 * limits::kKiB;
  /// Takes what the client has sent in vain, and little more: many such timers end at the same moment.
  static constexpr std::size_t kResumedBuffer = 32 * limits::kKiB;
  /// From the first turn until the limit ends. A smaller one between turns would pause the client again.
  static constexpr std::size_t kBufferWithTurns = 64 * limits::kKiB;

  /// All arguments outlive the object.
  FrameTurn(FrameTurns& turns, ClientSession& session, Socket& socket)
      : turns_(turns), session_(session), socket_(socket) {}
  /// For the FrameTurns of these sessions. `sessions` outlives the result.
  static FrameTurns::Parts parts_for(const SessionOptions& options,
                                     const std::vector<std::shared_ptr<ClientSession>>& sessions);

  /// Whether the session may read more of an incomplete frame of `whole` bytes. False: it is scheduled when it may try
  /// again. A paused client gets no memory, and one that waits for memory no turn: either would lie idle.
  bool take(std::size_t whole, const std::predicate auto& reserve_memory) {
    if (whole <= limits::kTightClientBytes) return reserve_memory();
    return await_resumption(whole) && reserve_memory() && await_turn();
  }
  /// The frame is complete.
  void finish() {
    if (frame_bytes_ > 0) end_frame();
  }
  void give_back();
  /// For a new session, and whenever the limit has been cut or has ended.
  void on_limit_change();

 private:
  enum class Pause : std::uint8_t { kNone, kPaused, kResumed };

  bool await_resumption(std::size_t whole);
  bool await_turn();
  /// `then` runs once the budget has granted a unit, unless the session is closed by then.
  void wait_for(ByteBudget& budget, void (FrameTurn::*then)());
  void resume();
  void begin_after_wait();
  void begin();
  void end_frame();
  void end_if_silent();

  FrameTurns& turns_;
  ClientSession& session_;
  Socket& socket_;
  FairOrder::Place place_;
  std::int64_t rank_ = 0;
  std::size_t frame_bytes_ = 0;
  std::uint32_t out_of_order_packets_ = 0;  // at the last look
  Pause pause_ = Pause::kNone;
  bool is_newcomer_ = turns_.is_limited();  // it has connected during the limit, and no frame of it has waited
  bool has_turn_ = false;
  bool is_waiting_ = false;
  bool has_waited_ = false;  // with this frame, which then keeps its place
  bool is_silent_ = false;   // nothing was read since the last end_if_silent()
};

}  // namespace walrus::net
