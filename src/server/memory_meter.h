// Adds up what the loops of a node use of their memory, and compares it with the heap. Node loop only.
#pragma once

#include <cstddef>
#include <map>

#include "base/memory_pools.h"
#include "health/facts.h"
#include "node/node.h"
#include "server/config.h"

namespace walrus::server {

class MemoryMeter {
 public:
  /// `loop` is the number of a shard, or that of the shards for the admin loop.
  void set(std::size_t loop, const MemoryAmounts& used) { loops_[loop] = used; }
  /// The limit of client connections that is in force.
  void set_max_connections(std::size_t count) { max_connections_ = count; }
  health::MemoryFacts facts(const Config& config, node::Node& node, std::size_t connections) const;

 private:
  std::map<std::size_t, MemoryAmounts> loops_;
  std::size_t max_connections_ = 0;
};

}  // namespace walrus::server
