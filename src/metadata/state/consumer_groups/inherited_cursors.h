// One name is one group: until its first commit in a topic that it reads, a consumer group has the offsets of the
// cursors of its name. Those are then shown and changed as that group. Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The group reads the topic, and has never committed in it.
inline bool inherits_cursors(const View& view, const ConsumerGroup& group, const TopicInfo& topic) {
  if (!view.has(Feature::kOneGroupName) || !group.reads_all_partitions_of(topic.id)) return false;
  bool has_committed = false;
  if (group.positions.size() < topic.partitions) {
    group.positions.each([&](const ConsumerPosition& position) {
      const PartitionPtr partition = view.find_partition(position.partition);
      has_committed = has_committed || (partition && partition->topic->id == topic.id);
    });
    return !has_committed;
  }
  for (std::uint32_t index = 0; index < topic.partitions && !has_committed; ++index) {
    has_committed = group.positions.find(view.find_partition(topic, index)->id) != nullptr;
  }
  return !has_committed;
}

/// The cursor that a consumer group can inherit in the partition, or null. A work queue stays a group of its own.
inline const GroupInfo* heritable_cursor(const View& view, const PartitionInfo& partition, std::string_view name) {
  const GroupInfo* const cursor = view.groups(partition)->find(name);
  return cursor == nullptr || cursor->queue || name == kSharedGroup ? nullptr : cursor;
}

/// The cursor of this name if it holds the offset of a consumer group, or null.
inline const GroupInfo* inherited_cursor(const View& view, const PartitionInfo& partition, std::string_view name) {
  const GroupInfo* const cursor = heritable_cursor(view, partition, name);
  const ConsumerGroupPtr group = cursor != nullptr ? find_consumer_group(view, name) : nullptr;
  return group && inherits_cursors(view, *group, *partition.topic) ? cursor : nullptr;
}

}  // namespace walrus::metadata
