// Settings of a node that its partition leaders need.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/counters.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/memory_pools.h"
#include "base/sync_policy.h"
#include "io/loop.h"
#include "io/node_overload.h"

namespace walrus::leader {

struct LeaderOptions {
  NodeId self;
  Uuid disk_id = {};  ///< of this node; nil: not checked
  std::uint32_t shard = 0;
  /// Replicas of a topic created through this node, unless its client asked for another number.
  std::uint32_t replication_factor = 1;
  /// More defaults for topics created through this node. A retention limit of 0 means none.
  std::uint32_t partitions = 1;
  std::uint64_t retention_ms = 0;
  std::uint64_t retention_bytes = 0;
  std::uint32_t max_message_bytes = 0;  ///< of a Kafka client's batch; 0: the protocol's limit
  /// Records after which a segment is rolled, unless the topic has a limit of its own.
  std::uint64_t segment_entries = limits::kMaxSegmentEntries;
  /// The store's policy. A topic created through this node gets it, unless its client asked for another one.
  SyncPolicy fsync = {};
  /// The fsync policy may have been weaker before this start, so acknowledged records may be lost.
  bool may_have_lost = false;
  /// How often all open segments are checked for a roll. Each append checks its own segment, too.
  io::Duration monitor_interval = limits::kMonitorInterval;
  /// How long idle partitions keep a replica on a node that was stopped.
  io::Duration restart_grace = limits::kRepairGrace;
  /// How long a partition remembers an idempotent Kafka producer after its last batch.
  io::Duration producer_life = limits::kKafkaProducerLife;
  MemoryAmounts memory = kLargestMemory;  ///< the limits
  /// Set when the disk of this node lags behind those of its followers. The node's shards share it; may be null.
  std::shared_ptr<std::atomic<bool>> disk_lags = {};
  std::shared_ptr<io::NodeOverload> node_overload = std::make_shared<io::NodeOverload>();  ///< never null
  std::shared_ptr<Counters> counters = std::make_shared<Counters>();                       ///< of the shard; never null
  /// Runs a task on the shard's helper thread, which compresses. Without it the loop does that, as in the simulator.
  std::function<void(io::Task)> helper = {};

  void report_slow_disk() const {
    if (disk_lags) *disk_lags = true;
  }
};

}  // namespace walrus::leader
