// A node's defaults for new topics.
#pragma once

#include <cstdint>
#include <optional>

#include "base/limits.h"
#include "base/sync_policy.h"
#include "metadata/state/partitions/topics.h"

namespace walrus::admin {

struct TopicDefaults {
  std::uint32_t replicas = limits::kReplicas;
  /// A policy weaker than `always` becomes the topic's, so that every node knows how durable the records are.
  SyncPolicy fsync = {};
  std::uint32_t partitions = 1;
  std::uint64_t retention_ms = 0;       ///< 0 here and below: no limit
  std::uint64_t retention_bytes = 0;    ///< of a partition
  std::uint32_t max_message_bytes = 0;  ///< of a Kafka client's batch

  /// What a topic stores of them.
  metadata::TopicOptions options() const {
    return {.fsync = fsync.always() ? std::nullopt : std::optional(fsync),
            .retention_ms = retention_ms,
            .retention_bytes = retention_bytes,
            .max_message_bytes = max_message_bytes};
  }
};

}  // namespace walrus::admin
