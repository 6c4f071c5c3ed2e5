// What holds a node's memory, and how --memory-bytes is divided among it (docs/internals/adr/0081). Pure; any thread.
//
// An operator sees pools. A pool consists of one or more of the amounts that the code limits, and all amounts of a pool
// shrink by the same factor on a node with little memory.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/limits.h"

namespace walrus {

/// Limits, or what is in use of them. In bytes, unless a comment names what is counted.
struct MemoryAmounts {
  // Of each shard.
  std::size_t large_frames = 0;        ///< that are being read, or wait to be admitted
  std::size_t connection_buffers = 0;  ///< the other buffers of its clients' connections
  std::size_t writes = 0;              ///< that are admitted, and have no response yet
  std::size_t responses = 0;           ///< with records, in progress or unsent
  std::size_t disk_reads = 0;          ///< the buffers of reads that the disk has not finished
  std::size_t wal_queue = 0;
  std::size_t unwritten = 0;  ///< in the WAL, but not yet in segment files
  std::size_t unsent_batches = 0;
  std::size_t follower_windows = 0;
  std::size_t read_ahead = 0;   ///< the buffers of reads that fill the page cache
  std::size_t indexes = 0;      ///< of segments
  std::size_t state_texts = 0;  ///< cached replies to STATE
  std::size_t decompressed = 0;
  std::size_t recompressed = 0;  ///< by how much batches have grown for their topic's compression.type
  std::size_t group_members = 0;
  std::size_t kafka_producers = 0;           ///< pairs of producer and led partition
  std::size_t partition_reads = 0;           ///< partitions that are being read or waited for
  std::size_t fetch_session_partitions = 0;  ///< partitions
  std::size_t share_session_partitions = 0;  ///< partitions
  std::size_t mirrored = 0;                  ///< fetched from a source, but not yet committed
  std::size_t bucket_cache = 0;
  std::size_t socket_buffers = 0;  ///< in the kernel, of its clients' connections
  // Of the node.
  std::size_t connections = 0;
  std::size_t cursor_caches = 0;
  std::size_t metadata = 0;  ///< of its budget
  std::size_t key_map = 0;
  std::size_t http_connections = 0;  ///< their requests and responses
  std::size_t http_scans = 0;

  friend bool operator==(const MemoryAmounts&, const MemoryAmounts&) = default;
  MemoryAmounts& operator+=(const MemoryAmounts& more);
};

/// The limits of a node with plenty of memory.
inline constexpr MemoryAmounts kLargestMemory{.large_frames = 256 * limits::kMiB,
                                              .connection_buffers = 128 * limits::kMiB,
                                              .writes = 256 * limits::kMiB,
                                              .responses = 256 * limits::kMiB,
                                              .disk_reads = 128 * limits::kMiB,
                                              .wal_queue = 64 * limits::kMiB,
                                              .unwritten = 96 * limits::kMiB,
                                              .unsent_batches = 32 * limits::kMiB,
                                              .follower_windows = 48 * limits::kMiB,
                                              .read_ahead = 32 * limits::kMiB,
                                              .indexes = 512 * limits::kMiB,
                                              .state_texts = 32 * limits::kMiB,
                                              .decompressed = 64 * limits::kMiB,
                                              .recompressed = 64 * limits::kMiB,
                                              .group_members = 288 * limits::kMiB,
                                              .kafka_producers = 250'000,
                                              .partition_reads = 500'000,
                                              .fetch_session_partitions = 200'000,
                                              .share_session_partitions = 100'000,
                                              .mirrored = 32 * limits::kMiB,
                                              .bucket_cache = 64 * limits::kMiB,
                                              .socket_buffers = 2'048 * limits::kMiB,
                                              .connections = 1'024 * limits::kMiB,
                                              .cursor_caches = 64 * limits::kMiB,
                                              .metadata = limits::kMetadataBytes,
                                              .key_map = limits::kKeyMapBytes,
                                              .http_connections = 256 * limits::kMiB,
                                              .http_scans = 256 * limits::kMiB};

/// A request that exceeds `large_frames` is read alone, and it is in memory twice while it is taken.
constexpr std::size_t max_request_bytes(const MemoryAmounts& memory) {
  return std::clamp(2 * memory.large_frames, limits::kMinMaxRequestBytes, limits::kMaxKafkaFrameBytes);
}

/// A batch that exceeds `writes` is written alone, and is in memory several times on its way to the replicas' disks.
constexpr std::size_t max_written_batch_bytes(const MemoryAmounts& memory) {
  return std::max(2 * memory.writes, 8 * limits::kMiB);
}

/// Of a shard. Each pass holds a batch of its input and one of its output.
constexpr std::size_t max_cleaning_passes(const MemoryAmounts& memory) {
  return std::clamp<std::size_t>(memory.decompressed / (4 * limits::kMiB), 1, limits::kPassesInFlight);
}

/// Of a shard, at a time. Each upload holds an object of 4 MiB.
constexpr std::size_t max_uploads(const MemoryAmounts& memory) {
  return std::max<std::size_t>(memory.unwritten / (4 * limits::kMiB), 1);
}

/// Snapshots and checkpoints need copies of the metadata, so its pool is this many times its budget.
inline constexpr std::size_t kMemoryPerMetadataByte = 3;

struct MemoryPool {
  std::string_view name;
  unsigned percent;  ///< of what divide_memory() divides
  /// Health warns at this share of a pool that refuses what is new. 0: its users wait, or it is a cache.
  unsigned warning_percent = 0;
};
inline constexpr auto kMemoryPools = std::to_array<MemoryPool>({{"requests", 5},
                                                                {"writes", 6},
                                                                {"responses", 8},
                                                                {"storage", 9},
                                                                {"replication", 4},
                                                                {"caches", 3},
                                                                {"indexes", 2},
                                                                {"compression", 3},
                                                                {"groups", 3, 35},  // one client gets less than half
                                                                {"producers", 4, 80},
                                                                {"fetches", 3},
                                                                {"mirrors", 1},
                                                                {"bucket", 2},
                                                                {"sockets", 10},
                                                                {"connections", 14, 80},
                                                                {"metadata", 17},
                                                                {"compaction", 3},
                                                                {"http", 3}});
using PoolBytes = std::array<std::uint64_t, kMemoryPools.size()>;
/// The index in kMemoryPools. A name that is not there does not compile.
consteval std::size_t memory_pool(std::string_view name) {
  std::size_t index = 0;
  while (kMemoryPools.at(index).name != name) ++index;
  return index;
}

/// The least that a node with this many shards works with.
constexpr std::uint64_t min_memory_bytes(std::uint32_t shards) { return (64 + 64 * shards) * limits::kMiB; }
/// The part of `total` that no pool gets: for the program, the allocator's spare pages, and the kernel's page cache.
constexpr std::uint64_t reserved_memory_bytes(std::uint64_t total) { return 32 * limits::kMiB + total / 8; }

/// The limits of a node with `total` bytes, or with min_memory_bytes() if that is more. What a pool would get beyond
/// kLargestMemory goes to the others.
MemoryAmounts divide_memory(std::uint64_t total, std::uint32_t shards);
/// The size of each pool, for a node whose shards all have these amounts.
PoolBytes bytes_by_pool(const MemoryAmounts& amounts, std::uint32_t shards = 1);

}  // namespace walrus
