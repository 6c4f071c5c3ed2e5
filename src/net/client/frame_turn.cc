#include "net/client/frame_turn.h"

#include <optional>
#include <utility>

#include "net/client/client_session.h"
#include "net/client/session_group.h"

namespace walrus::net {
namespace {

/// The link counts as lossy if kLossyClients of the first kSampledClients that are sending lose packets.
constexpr std::size_t kLossyClients = 4;
constexpr std::size_t kSampledClients = 32;

}  // namespace

FrameTurns::Parts FrameTurn::parts_for(const SessionOptions& options,
                                       const std::vector<std::shared_ptr<ClientSession>>& sessions) {
  const auto for_all = [&sessions](void (FrameTurn::*step)()) {
    return [&sessions, step] {
      for (const auto& session : sessions) (session->frame_turn().*step)();
    };
  };
  const auto clients_lose_packets = [&sessions] {
    if (sessions.size() <= FrameTurns::kMany) return false;
    std::size_t sampled = 0;
    std::size_t lossy = 0;
    for (const auto& session : sessions) {
      if (session->buffered_input().empty()) continue;
      FrameTurn& turn = session->frame_turn();
      const std::uint32_t count = turn.socket_.out_of_order_packets();
      lossy += std::exchange(turn.out_of_order_packets_, count) != count ? 1 : 0;
      if (++sampled == kSampledClients) break;
    }
    return sampled > FrameTurns::kMany && lossy >= kLossyClients;
  };
  return {.loop = options.loop,
          .peers_are_congested = options.peers_are_congested,
          .clients_lose_packets = clients_lose_packets,
          .writers_wait = [writes = options.admission] { return writes != nullptr && writes->queue_since(); },
          .on_limit_change = for_all(&FrameTurn::on_limit_change),
          .end_silent_turns = for_all(&FrameTurn::end_if_silent),
          .on_waiters =
              [writes = options.admission] {
                if (writes != nullptr) writes->note_senders_behind_link();
              }};
}

bool FrameTurn::await_resumption(std::size_t whole) {
  frame_bytes_ = whole;
  is_silent_ = false;
  if (!is_waiting_ && pause_ == Pause::kPaused) wait_for(turns_.resumptions(), &FrameTurn::resume);
  return !is_waiting_;
}

bool FrameTurn::await_turn() {
  if (has_turn_) return true;
  if (pause_ == Pause::kResumed) {
    // The client may wait seconds for its timer. It needs a turn only when it has sent something new.
    if (!socket_.has_unread_bytes()) pause_ = Pause::kNone;
  } else if (turns_.try_take()) {
    begin();
  } else {
    wait_for(turns_, &FrameTurn::begin_after_wait);
  }
  return !is_waiting_;
}

void FrameTurn::wait_for(ByteBudget& budget, void (FrameTurn::*then)()) {
  if (!std::exchange(has_waited_, true)) {
    place_ = turns_.order().after(is_newcomer_ ? turns_.order().without_savings() : place_, frame_bytes_);
    rank_ = std::exchange(is_newcomer_, false) ? turns_.newcomer_rank() : place_.rank();
  }
  is_waiting_ = true;
  auto granted = [weak = session_.weak_from_this(), this, then] {
    const auto keep_alive = weak.lock();
    if (!keep_alive || session_.closed()) return false;
    is_waiting_ = false;
    (this->*then)();
    session_.schedule_turn();  // which reads on
    return true;
  };
  budget.wait(1, std::move(granted), rank_);
}

void FrameTurn::resume() {
  pause_ = Pause::kResumed;
  socket_.throttle_receiving(kResumedBuffer);
}

void FrameTurn::begin_after_wait() {
  turns_.order().on_granted(place_, turns_.waiters());
  begin();
}

void FrameTurn::begin() {
  has_turn_ = true;
  is_silent_ = false;
  if (turns_.is_limited()) socket_.throttle_receiving(kBufferWithTurns);
}

void FrameTurn::end_frame() {
  has_waited_ = false;
  if (pause_ == Pause::kResumed) pause_ = Pause::kNone;
  const std::size_t bytes = std::exchange(frame_bytes_, 0);
  if (std::exchange(has_turn_, false)) turns_.finish(bytes);
}

void FrameTurn::give_back() {
  if (std::exchange(has_turn_, false)) turns_.release(1);
}

void FrameTurn::on_limit_change() {
  if (!turns_.is_limited()) {
    pause_ = Pause::kNone;
    return socket_.throttle_receiving(std::nullopt);
  }
  if (!socket_.is_throttled()) {
    pause_ = Pause::kPaused;
    socket_.throttle_receiving(kPausedBuffer);
    if (session_.is_blocked()) session_.schedule_turn();  // it may be resumed while it waits for memory
  }
  give_back();
}

/// It gets its next turn when it sends again.
void FrameTurn::end_if_silent() {
  if (has_turn_ && !session_.is_blocked() && std::exchange(is_silent_, true)) give_back();
}

}  // namespace walrus::net
