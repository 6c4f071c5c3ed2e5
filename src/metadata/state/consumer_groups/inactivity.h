// Tells which groups of Kafka clients are inactive: unused for limits::kInactiveGroupTime (docs/internals/adr/0095). A
// group is inactive in a topic if it is in all partitions. Pure; any thread.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/limits.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::metadata {

/// Whether only its commits show that the group uses the topic: its members subscribe to others, or its consumers
/// choose their partitions themselves. As in Kafka, each of these offsets ages by itself.
inline bool ages_by_commits(const ConsumerGroup& group, PartitionId topic) {
  return group.members == 0 ? group.protocol_type.empty()
                            : group.protocol_type == "consumer" && !group.subscribes_to(topic);
}

/// The default value takes nothing for inactive.
struct Inactivity {
  Version up_to = 0;        ///< MetadataClient::inactive_up_to()
  std::int64_t now_ms = 0;  ///< since the Unix epoch

  /// Of the whole group, apart from the work queues of a share group.
  bool covers(const ConsumerGroup& group) const {
    return up_to > 0 && group.changed <= up_to && group.members == 0 && group.pending.empty();
  }
  /// Of a share group in the partition of one of its work queues.
  bool covers(const ConsumerGroup& group, const GroupInfo& queue) const {
    return covers(group) && queue.changed <= up_to;
  }
  /// Of a consumer group in one partition of `topic`. `position` is null if it has no offset there.
  bool covers(const ConsumerGroup& group, PartitionId topic, const ConsumerPosition* position) const {
    if (covers(group)) return true;
    if (up_to == 0 || !ages_by_commits(group, topic)) return false;
    return position == nullptr ||
           std::chrono::milliseconds(now_ms - position->committed_ms) > limits::kInactiveGroupTime;
  }
};

}  // namespace walrus::metadata
