#include "kafka/partitions.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "metadata/state/nodes/health.h"

namespace walrus::kafka {
namespace {

bool valid_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

/// The cluster's half of a topic id. Its top bit is clear, so that no id begins with a dash when tools print it.
std::uint64_t cluster_half(const metadata::View& view) { return view.cluster_id().high() >> 1; }

}  // namespace

Uuid topic_uuid(const metadata::View& view, PartitionId topic) { return {cluster_half(view), topic.value()}; }

metadata::TopicPtr find_topic(const metadata::View& view, const Uuid& id) {
  metadata::TopicPtr topic = id.high() == cluster_half(view) ? view.find_topic(topic_id_in(id)) : nullptr;
  return topic && valid_topic(topic->name) ? topic : nullptr;
}

bool is_ahead_of(const metadata::View& view, const Uuid& id) {
  return id.high() == cluster_half(view) && id.low() > view.version();
}

bool valid_topic(std::string_view name) {
  return !name.empty() && name.size() <= limits::kMaxTopicNameBytes && name != "." && name != ".." &&
         std::ranges::all_of(name, valid_character);
}

metadata::PartitionPtr find_partition(const metadata::View& view, std::string_view topic, std::int32_t partition) {
  const metadata::TopicPtr found = partition < 0 ? nullptr : find_topic(view, topic);
  return found ? view.find_partition(*found, static_cast<std::uint32_t>(partition)) : nullptr;
}

metadata::TopicPtr find_topic(const metadata::View& view, std::string_view name) {
  return valid_topic(name) ? view.find_topic(name) : nullptr;
}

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
