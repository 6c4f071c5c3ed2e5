// The rates of a node's connections: the difference between their counters now and at an earlier listing. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <span>
#include <unordered_map>
#include <utility>

#include "io/loop.h"
#include "stats.pb.h"

namespace walrus::stats {

class ConnectionRates {
 public:
  static constexpr auto kMinInterval = std::chrono::seconds(1);
  static constexpr auto kMaxInterval = std::chrono::seconds(12);

  /// Sets the rates of all `connections` of the node, if an earlier listing is between the two intervals old.
  void add_to(std::span<Connection> connections, io::TimePoint now);
  /// Frees the listings that are too old.
  void expire(io::TimePoint now);

 private:
  struct Listing {
    io::TimePoint at;
    std::unordered_map<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>> received_and_sent;  // by id
  };
  std::deque<Listing> listings_;  // at most two, the older first
};

}  // namespace walrus::stats
