#include "server/memory_meter.h"

#include <algorithm>
#include <numeric>
#include <ranges>

#include "cursors/batch_cache.h"
#include "metadata/state/budget.h"
#include "server/allocator.h"
#include "server/sized_settings.h"
#include "stats/process.h"

namespace walrus::server {

health::MemoryFacts MemoryMeter::facts(const Config& config, node::Node& node, std::size_t connections,
                                       io::TimePoint now) const {
  const std::uint64_t of_metadata = metadata::memory_of(*node.view()) + node.metadata().status().log_memory_bytes;
  MemoryAmounts used{.bucket_cache = node.bucket_counters().cache_bytes,
                     .cursor_caches = cursors::BatchCache::bytes_of_all(),
                     .metadata = of_metadata / kMemoryPerMetadataByte,
                     .key_map = node.cleaners().large_map_bytes};
  for (const MemoryAmounts& of_loop : std::views::values(loops_)) used += of_loop;
  const PoolBytes measured = bytes_by_pool(used);
  const std::uint64_t accounted = std::reduce(measured.begin(), measured.end()) - used.socket_buffers;
  used.connections = std::min(connections, max_connections_) * connection_bytes(config);  // what they may come to need
  MemoryAmounts largest = config.memory;
  largest.connections = max_connections_ * connection_bytes(config);
  const PoolBytes in_use = bytes_by_pool(used);
  const PoolBytes sizes = bytes_by_pool(largest, config.shards);
  const bool shards_are_busy = heap_ && now - heap_->time < 2 * kMeasurementInterval;
  health::MemoryFacts facts{.limit_bytes = config.memory_bytes,
                            .min_bytes = min_memory_bytes(config.shards),
                            .used_bytes = stats::process_figures().private_bytes + used.socket_buffers,
                            .heap_bytes = shards_are_busy ? heap_->bytes : heap_bytes()};
  for (std::size_t i = 0; i < kMemoryPools.size(); ++i) {
    facts.pools.push_back({std::string(kMemoryPools[i].name), in_use[i], sizes[i]});
  }
  facts.unaccounted_bytes = facts.heap_bytes - std::min(facts.heap_bytes, accounted);
  return facts;
}

}  // namespace walrus::server
