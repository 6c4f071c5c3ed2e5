// Limits how many large frames a shard reads at a time, while they congest the node's link. TCP shares a link by
// connection. So a hundred producers that send at once leave the other nodes next to nothing, and none of their own
// requests is complete for seconds (docs/internals/adr/0079).
//
// Each large frame holds one unit of this budget. There is no limit until many frames arrive while the connections to
// other nodes lose packets. Then few go on, and the rest stay in the sockets. The limit doubles while the node has room
// for more, and ends when nobody waits. One thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "io/loop.h"
#include "net/client/byte_budget.h"

namespace walrus::net {

class FrameTurns final : public ByteBudget {
 public:
  static constexpr std::size_t kFew = 2;
  static constexpr std::size_t kMany = 8;
  static constexpr auto kCheckInterval = std::chrono::milliseconds(50);
  static constexpr auto kDoublesAfter = std::chrono::milliseconds(500);
  /// Slow clients may hold all units. The limit doubles when no frame is finished for this long.
  static constexpr auto kStuckAfter = std::chrono::seconds(2);

  struct Parts {
    io::Loop* loop;                                ///< null: there is never a limit
    std::function<bool()> peers_lose_packets;      ///< empty: the same
    std::function<bool()> writers_wait;            ///< for the admission
    std::function<std::size_t()> arriving_frames;  ///< those that hold a unit, and are incomplete
  };
  explicit FrameTurns(Parts parts);

  /// False when the caller must wait().
  bool try_take();
  /// Gives back the unit of a frame that has been taken.
  void finish();
  /// A frame that is still arriving should give its unit back, and wait.
  bool is_exceeded() const { return reserved_ > allowed_; }

 private:
  bool fits(std::size_t units) const override { return reserved_ + units <= allowed_; }
  void check_later();
  void check();

  const Parts parts_;
  std::size_t allowed_ = SIZE_MAX;
  io::TimePoint changed_at_{};
  io::TimePoint full_at_{};
  io::TimePoint finished_at_{};
  io::Timer timer_;
};

}  // namespace walrus::net
