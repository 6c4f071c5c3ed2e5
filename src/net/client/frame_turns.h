// Limits how many frames a shard reads at a time, while its clients flood the node's link. TCP shares a link by
// connection. So a hundred producers that send at once leave the other nodes next to nothing, and none of their own
// requests is complete for seconds (docs/internals/adr/0079).
//
// Each incomplete frame holds one unit of this budget (frame_turn.h). There is no limit until many clients lose packets
// while those of the other nodes are lost or late. Then all connections are paused, and resumed a few at a time. The
// limit doubles while the node has room for more, and ends when nobody waits. One thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "base/limits.h"
#include "io/loop.h"
#include "net/client/byte_budget.h"
#include "net/client/fair_order.h"

namespace walrus::net {

class FrameTurns final : public ByteBudget {
 public:
  static constexpr std::size_t kFew = 2;
  static constexpr std::size_t kMany = 8;
  static constexpr auto kCheckInterval = std::chrono::milliseconds(50);
  static constexpr auto kDoublesAfter = std::chrono::milliseconds(500);
  /// Slow clients may hold all units. The limit doubles when no frame is finished for this long.
  static constexpr auto kStuckAfter = std::chrono::seconds(2);
  /// Each check resumes at least kFew paused connections, and one more for this many bytes of frames: a faster link
  /// bears more.
  static constexpr std::size_t kBytesPerResumption = 256 * limits::kKiB;

  struct Parts {
    io::Loop* loop;                              ///< null: there is never a limit
    std::function<bool()> peers_are_congested;   ///< empty: the same
    std::function<bool()> clients_lose_packets;  ///< many of them, since the last call
    std::function<bool()> writers_wait;          ///< for the admission
    std::function<void()> on_limit_change;       ///< the limit has been cut to kFew, or has ended
    std::function<void()> end_silent_turns;
    std::function<void()> on_waiters;  ///< at each check that finds frames waiting
  };
  explicit FrameTurns(Parts parts);

  /// False when the caller must wait().
  bool try_take();
  /// Gives back the unit of a frame that is complete.
  void finish(std::size_t frame_bytes);
  /// Looks for a flood from now on, for as long as there are many frames or writers wait.
  void watch();
  /// Cuts the limit to kFew.
  void on_flood();
  bool is_limited() const { return allowed_ != SIZE_MAX; }
  /// A connection that the flood has paused waits here for one unit, and does not release it.
  ByteBudget& resumptions() { return resumptions_; }
  FairOrder& order() { return order_; }
  /// For the first frame of a new connection: the newest goes first. A client that times out connects again, and its
  /// old connection looks alive, since the end of it comes after its unread bytes. In order of arrival, only requests
  /// that were given up would be read.
  std::int64_t newcomer_rank() { return --newcomer_rank_; }

 private:
  class Resumptions final : public ByteBudget {
   public:
    Resumptions() : ByteBudget(0) {}
    void allow(std::size_t count) {
      reserved_ = 0;
      allowed_ = count;
      grant();
    }

   private:
    bool fits(std::size_t units) const override { return reserved_ + units <= allowed_; }
    std::size_t allowed_ = 0;
  };

  bool fits(std::size_t units) const override { return reserved_ + units <= allowed_; }
  void check_later();
  void adjust_limit();

  const Parts parts_;
  FairOrder order_;
  Resumptions resumptions_;
  std::size_t finished_bytes_ = 0;  // that have not yet counted towards a resumption
  std::size_t allowed_ = SIZE_MAX;
  std::int64_t newcomer_rank_ = INT64_MIN / 2;
  std::size_t resumed_per_check_ = kFew;
  io::TimePoint changed_at_{};
  io::TimePoint full_at_{};
  io::TimePoint finished_at_{};
  io::Timer timer_;
};

}  // namespace walrus::net
