#include "base/memory_pools.h"

#include <algorithm>

namespace walrus {
namespace {

enum class Scope : std::uint8_t { kShard, kNode };

struct AmountRow {
  std::size_t MemoryAmounts::* amount;
  std::size_t pool;
  Scope scope = Scope::kShard;
  std::uint64_t unit_bytes = 1;
};

/// A leader's entry, and those of the two partitions that a shard follows for each one that it leads.
constexpr std::uint64_t kProducerBytes = 440 + 2 * 230;

constexpr auto kAmounts = std::to_array<AmountRow>({
    {&MemoryAmounts::large_frames, memory_pool("requests")},
    {&MemoryAmounts::connection_buffers, memory_pool("requests")},
    {&MemoryAmounts::writes, memory_pool("writes")},
    {&MemoryAmounts::responses, memory_pool("responses")},
    {&MemoryAmounts::disk_reads, memory_pool("responses")},
    {&MemoryAmounts::wal_queue, memory_pool("storage")},
    {&MemoryAmounts::unwritten, memory_pool("storage")},
    {&MemoryAmounts::unsent_batches, memory_pool("replication")},
    {&MemoryAmounts::follower_windows, memory_pool("replication")},
    {&MemoryAmounts::read_ahead, memory_pool("caches")},
    {&MemoryAmounts::state_texts, memory_pool("caches")},
    {&MemoryAmounts::cursor_caches, memory_pool("caches"), Scope::kNode},
    {&MemoryAmounts::indexes, memory_pool("indexes")},
    {&MemoryAmounts::decompressed, memory_pool("compression")},
    {&MemoryAmounts::recompressed, memory_pool("compression")},
    {&MemoryAmounts::group_members, memory_pool("groups")},
    {&MemoryAmounts::kafka_producers, memory_pool("producers"), Scope::kShard, kProducerBytes},
    {&MemoryAmounts::partition_reads, memory_pool("fetches"), Scope::kShard, 300},
    {&MemoryAmounts::fetch_session_partitions, memory_pool("fetches"), Scope::kShard, 400},
    {&MemoryAmounts::share_session_partitions, memory_pool("fetches"), Scope::kShard, 1'024},
    {&MemoryAmounts::mirrored, memory_pool("mirrors")},
    {&MemoryAmounts::bucket_cache, memory_pool("bucket")},
    {&MemoryAmounts::socket_buffers, memory_pool("sockets")},
    {&MemoryAmounts::connections, memory_pool("connections"), Scope::kNode},
    {&MemoryAmounts::metadata, memory_pool("metadata"), Scope::kNode, kMemoryPerMetadataByte},
    {&MemoryAmounts::key_map, memory_pool("compaction"), Scope::kNode},
    {&MemoryAmounts::http_connections, memory_pool("http"), Scope::kNode},
    {&MemoryAmounts::http_scans, memory_pool("http"), Scope::kNode},
});
static_assert(kAmounts.size() * sizeof(std::size_t) == sizeof(MemoryAmounts), "each amount needs a row");

/// Gives each pool the same multiple of its percentage, as far as it can use that.
PoolBytes divide(std::uint64_t bytes, const PoolBytes& largest) {
  PoolBytes sizes{};
  for (bool some_are_largest = true; some_are_largest;) {
    std::uint64_t left = bytes;
    std::uint64_t percents = 0;
    for (std::size_t i = 0; i < sizes.size(); ++i) {
      if (sizes[i] == largest[i]) left -= sizes[i];
      if (sizes[i] < largest[i]) percents += kMemoryPools[i].percent;
    }
    some_are_largest = false;
    for (std::size_t i = 0; i < sizes.size(); ++i) {
      if (sizes[i] == largest[i]) continue;
      sizes[i] = std::min(left / percents * kMemoryPools[i].percent, largest[i]);
      some_are_largest = some_are_largest || sizes[i] == largest[i];
    }
  }
  return sizes;
}

}  // namespace

MemoryAmounts& MemoryAmounts::operator+=(const MemoryAmounts& more) {
  for (const AmountRow& row : kAmounts) this->*row.amount += more.*row.amount;
  return *this;
}

MemoryAmounts divide_memory(std::uint64_t total, std::uint32_t shards) {
  total = std::max(total, min_memory_bytes(shards));
  const PoolBytes largest = bytes_by_pool(kLargestMemory, shards);
  const PoolBytes sizes = divide(total - reserved_memory_bytes(total), largest);
  MemoryAmounts amounts;
  for (const AmountRow& row : kAmounts) {
    const double share = static_cast<double>(sizes[row.pool]) / static_cast<double>(largest[row.pool]);
    amounts.*row.amount = static_cast<std::size_t>(static_cast<double>(kLargestMemory.*row.amount) * share);
  }
  return amounts;
}

PoolBytes bytes_by_pool(const MemoryAmounts& amounts, std::uint32_t shards) {
  PoolBytes bytes{};
  for (const AmountRow& row : kAmounts) {
    bytes[row.pool] += amounts.*row.amount * row.unit_bytes * (row.scope == Scope::kShard ? shards : 1);
  }
  return bytes;
}

}  // namespace walrus
