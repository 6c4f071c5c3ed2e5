// The settings of a node that are defaults of its new topics.
#pragma once

#include "admin/topic_defaults.h"
#include "leader/options.h"

namespace walrus::broker {

inline admin::TopicDefaults topic_defaults_of(const leader::LeaderOptions& options) {
  return {.replicas = options.replication_factor,
          .fsync = options.fsync,
          .partitions = options.partitions,
          .retention_ms = options.retention_ms,
          .retention_bytes = options.retention_bytes,
          .max_message_bytes = options.max_message_bytes};
}

}  // namespace walrus::broker
