// Detects, from the requests of one connection, a transactional producer that waits for a group coordinator which is
// gone. librdkafka then looks for the new coordinator only after one of its connections has opened or closed (ADR 54).
//
// librdkafka talks to its transaction coordinator on a connection of its own. That connection shows the stall: an
// AddOffsetsToTxn, and then silence. Pure.
#pragma once

#include <chrono>
#include <cstdint>

namespace walrus::kafka {

class StalledProducerWatch {
 public:
  /// Longer than the cluster needs to replace a failed coordinator.
  static constexpr std::chrono::seconds kTimeout{5};

  /// Call it with the API key of each request.
  void on_request(std::int16_t key);
  /// Adds time in which the connection had no request in flight. True if the producer now counts as stalled.
  bool add_idle_time(std::chrono::milliseconds time);

 private:
  enum class State : std::uint8_t {
    kNoOffsetsAdded,
    kOffsetsAdded,  // to a transaction that the producer has not ended
    kShared,        // the connection also carries other requests, which a disconnect would disturb
  };

  State state_ = State::kNoOffsetsAdded;
  std::chrono::milliseconds idle_time_{};
};

}  // namespace walrus::kafka
