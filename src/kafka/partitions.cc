#include "kafka/partitions.h"

#include <utility>

#include "metadata/state/nodes/health.h"

namespace walrus::kafka {

FoundPartition find_partition(const Caller& caller, metadata::Operation operation, const metadata::View& view,
                              std::string_view topic, std::int32_t partition) {
  return find_topic(caller, operation, view, topic).partition(view, partition);
}

FoundTopic find_topic(const Caller& caller, metadata::Operation operation, const metadata::View& view,
                      std::string_view name, std::optional<Uuid> id) {
  metadata::TopicPtr topic = id ? find_topic(view, *id) : find_topic(view, name);
  if (id && !topic) {
    return {.topic = nullptr,
            .error = is_ahead_of(view, *id) ? KafkaError::kUnknownTopicOrPartition : KafkaError::kUnknownTopicId};
  }
  if (const Status allowed = caller.check(operation, metadata::Resource::kTopic, id ? topic->name : name); !allowed) {
    // An id must not reveal the name to an unauthorized client.
    return {.topic = nullptr,
            .error = KafkaError::kTopicAuthorizationFailed,
            .message = id ? "" : allowed.error().message()};
  }
  if (!topic) return {.topic = nullptr, .error = KafkaError::kUnknownTopicOrPartition};
  return {.topic = std::move(topic)};
}

FoundPartition FoundTopic::partition(const metadata::View& view, std::int32_t index) const {
  if (!topic) return {.info = nullptr, .error = error};
  FoundPartition found{.info = index < 0 ? nullptr : view.find_partition(*topic, static_cast<std::uint32_t>(index))};
  if (!found.info) found.error = KafkaError::kUnknownTopicOrPartition;
  return found;
}

std::uint32_t shown_replicas(const Options& options, const metadata::View& view, const metadata::TopicInfo& topic) {
  return options.placeholder_replicas ? topic.replicas_wanted : metadata::expected_replicas(view, topic);
}

std::int32_t leader_epoch(const metadata::PartitionInfo& partition) {
  return static_cast<std::int32_t>(partition.leader_epoch(partition.last()).value());
}

KafkaError epoch_error(const metadata::PartitionInfo& partition, std::int32_t known) {
  if (known > leader_epoch(partition)) return KafkaError::kUnknownLeaderEpoch;
  const bool fenced = known != -1 && std::cmp_less(known, partition.first_intact_epoch().value());
  return fenced ? KafkaError::kFencedLeaderEpoch : KafkaError::kNone;
}

}  // namespace walrus::kafka
