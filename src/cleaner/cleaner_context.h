// What the parts of a shard's cleaner work with.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string_view>

#include "base/limits.h"
#include "sealed/sealed_reader.h"

namespace walrus::cleaner {

/// Shared by the cleaners of a node's shards. Any thread.
struct SharedState {
  std::atomic<bool> paused{false};
  std::atomic<std::size_t> large_map_bytes{0};  ///< one pass at a time has a map above limits::kSmallKeyMapBytes

  // For the node's metrics.
  std::atomic<std::uint64_t> passes{0};
  std::atomic<std::uint64_t> failed_passes{0};
  std::atomic<std::uint64_t> input_bytes{0};
  std::atomic<std::uint64_t> output_bytes{0};
  std::atomic<std::uint64_t> removed_records{0};
  std::atomic<std::uint64_t> microseconds{0};
};

/// All that it refers to outlives the cleaner.
struct CleanerContext {
  io::Loop& loop;
  metadata::MetadataClient& metadata;
  storage::ShardStore& store;
  sealed::SealedReader& reader;
  SharedState& shared;
  NodeId self;
  std::function<bool(std::string_view partition)> owns;  ///< which partitions are this shard's
  std::size_t map_bytes = limits::kKeyMapBytes;
  std::uint64_t merged_bytes = limits::kCleanedSegmentBytes;  ///< a topic's configs may lower it
  std::size_t max_passes = limits::kPassesInFlight;           ///< at a time
};

}  // namespace walrus::cleaner
