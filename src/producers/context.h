// What the producer tables of one shard share (docs/internals/adr/0072). Loop thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "base/limits.h"
#include "base/memory_pools.h"
#include "io/running_clock.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "sealed/sealed_reader.h"
#include "storage/shard_store.h"

namespace walrus::producers {

/// Everything that the context refers to outlives its users.
struct Context {
  io::Loop& loop;
  storage::ShardStore& store;
  metadata::MetadataClient& metadata;
  io::Transport& transport;
  sealed::SealedReader& reader;
  NodeId self;
  io::Duration life = limits::kKafkaProducerLife;  ///< --producer-id-expiration-ms
  MemoryAmounts memory = kLargestMemory;           ///< the limits
  /// For the times in producer tables. ShardProducers starts it.
  std::shared_ptr<io::RunningClock> clock = std::make_shared<io::RunningClock>(loop);
};

// How far a snapshot may lag behind the log, in bytes of batches.
/// Up to this lag, reading the batches is cheaper than saving a snapshot or asking another node for one.
inline constexpr std::uint64_t kSmallLagBytes = 512 * limits::kKiB;
/// At this lag a replica saves its snapshot.
inline constexpr std::uint64_t kSaveLagBytes = 8 * limits::kMiB;
/// Only a leader reads more than this. The other nodes wait for its snapshot.
inline constexpr std::uint64_t kLargeLagBytes = 64 * limits::kMiB;
/// Opening a segment counts as this much.
inline constexpr std::uint64_t kSegmentLagBytes = 32 * limits::kKiB;

}  // namespace walrus::producers
