// Translates Kafka's names and ids of topics. Partition 0 of the topic `orders` is named `orders` in the metadata, and
// partition n `orders#n`. Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/ids.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// Kafka allows fewer names than the text protocol. Topics with other names are not shown to Kafka clients.
bool valid_topic(std::string_view name);

/// Kafka's id of the topic: half of the cluster's id, and the topic's own.
Uuid topic_uuid(const metadata::View& view, PartitionId topic);
inline Uuid topic_uuid(const metadata::View& view, const metadata::TopicInfo& topic) {
  return topic_uuid(view, topic.id);
}
/// The inverse of topic_uuid(). It also works for a topic that was deleted.
inline PartitionId topic_id_in(const Uuid& id) { return PartitionId(id.low()); }
/// Null when there is no such topic.
metadata::TopicPtr find_topic(const metadata::View& view, const Uuid& id);
metadata::TopicPtr find_topic(const metadata::View& view, std::string_view name);
/// Whether the id may belong to a topic that is newer than the view.
bool is_ahead_of(const metadata::View& view, const Uuid& id);

/// Calls `visit` with each topic that Kafka clients can name.
void each_topic(const metadata::View& view, auto visit) {
  for (const auto& [name, partition] : view.partitions()) {
    if (valid_topic(name)) visit(partition->topic);
  }
}

/// Null when there is no such partition.
metadata::PartitionPtr find_partition(const metadata::View& view, std::string_view topic, std::int32_t partition);

}  // namespace walrus::kafka
