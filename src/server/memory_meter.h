// Adds up what the loops of a node use of their memory, and compares it with the heap. Node loop only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "base/memory_pools.h"
#include "health/facts.h"
#include "io/loop.h"
#include "node/node.h"
#include "server/config.h"

namespace walrus::server {

/// All shards measure at the multiples of this time, and report what has changed.
inline constexpr auto kMeasurementInterval = std::chrono::milliseconds(500);

class MemoryMeter {
 public:
  /// The size of the heap when a shard measured. Under load, a later one would not match the pools.
  struct Heap {
    std::uint64_t bytes = 0;
    io::TimePoint time;
  };

  /// `loop` is the number of a shard, or that of the shards for the admin loop.
  void set(std::size_t loop, const MemoryAmounts& used, std::optional<Heap> heap) {
    loops_[loop] = used;
    if (heap) heap_ = heap;
  }
  /// The limit of client connections that is in force.
  void set_max_connections(std::size_t count) { max_connections_ = count; }
  health::MemoryFacts facts(const Config& config, node::Node& node, std::size_t connections, io::TimePoint now) const;

 private:
  std::map<std::size_t, MemoryAmounts> loops_;
  std::optional<Heap> heap_;
  std::size_t max_connections_ = 0;
};

}  // namespace walrus::server
