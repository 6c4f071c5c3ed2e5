#include "stats/memory.h"

#include <utility>

namespace walrus::stats {

nlohmann::ordered_json memory_json(const health::MemoryFacts& memory) {
  if (memory.limit_bytes == 0) return nullptr;
  auto pools = nlohmann::ordered_json::array();
  for (const health::MemoryFacts::Pool& pool : memory.pools) {
    pools.push_back({{"name", pool.name}, {"used_bytes", pool.used_bytes}, {"limit_bytes", pool.limit_bytes}});
  }
  return {{"limit_bytes", memory.limit_bytes},
          {"min_bytes", memory.min_bytes},
          {"used_bytes", memory.used_bytes},
          {"heap_bytes", memory.heap_bytes},
          {"unaccounted_bytes", memory.unaccounted_bytes},
          {"pools", std::move(pools)}};
}

void add_memory_series(Exposition& out, const health::MemoryFacts& memory) {
  out.gauge("memory_limit_bytes", "the value of --memory-bytes", memory.limit_bytes);
  out.gauge("memory_used_bytes", "private resident memory, and the kernel's buffers for clients", memory.used_bytes);
  out.gauge("memory_heap_bytes", "all allocations", memory.heap_bytes);
  out.gauge("memory_unaccounted_bytes", "the part of the heap that no pool counts", memory.unaccounted_bytes);
  out.family("memory_pool_used_bytes", "gauge", "what is in use of the pool");
  for (const auto& pool : memory.pools) out.sample(label("pool", pool.name), pool.used_bytes);
  out.family("memory_pool_limit_bytes", "gauge", "the size of the pool");
  for (const auto& pool : memory.pools) out.sample(label("pool", pool.name), pool.limit_bytes);
}

}  // namespace walrus::stats
