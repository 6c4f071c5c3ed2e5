// Reads the configs that Kafka clients set for a group; admin/group_configs.h checks them. They belong to the name:
// they can be set before the group exists, and outlive it for a time (group_expiry.h). Pure; any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "metadata/state/view.h"

namespace walrus::metadata {

inline constexpr std::string_view kConsumerSessionConfig = "consumer.session.timeout.ms";
inline constexpr std::string_view kConsumerHeartbeatConfig = "consumer.heartbeat.interval.ms";
inline constexpr std::string_view kShareSessionConfig = "share.session.timeout.ms";
inline constexpr std::string_view kShareHeartbeatConfig = "share.heartbeat.interval.ms";
inline constexpr std::string_view kShareStartConfig = "share.auto.offset.reset";
inline constexpr std::string_view kShareLeaseConfig = "share.record.lock.duration.ms";
inline constexpr std::string_view kShareAttemptsConfig = "share.delivery.count.limit";
inline constexpr std::string_view kShareInFlightConfig = "share.partition.max.record.locks";
inline constexpr std::string_view kShareRenewConfig = "share.renew.acknowledge.enable";
inline constexpr std::string_view kDeadTopicConfig = "errors.deadletterqueue.topic.name";

inline constexpr std::chrono::milliseconds kGroupSessionTimeout{45'000};
/// Kafka's default. Clients rely on it: librdkafka gives up on a heartbeat after the interval
/// (docs/internals/adr/0043).
inline constexpr std::chrono::milliseconds kGroupHeartbeatInterval{5'000};

/// The configs that are set. The result lives as long as the view.
const ConfiguredGroup& configured_group(const View& view, std::string_view group);
inline const GroupConfigs& group_configs(const View& view, std::string_view group) {
  return configured_group(view, group).configs;
}
std::optional<std::string_view> text_in(const GroupConfigs& configs, std::string_view name);
std::optional<std::uint32_t> number_in(const GroupConfigs& configs, std::string_view name);

struct GroupTiming {
  std::chrono::milliseconds session;
  std::chrono::milliseconds heartbeat;  ///< unless it is set, at most a third of the session
};
GroupTiming consumer_timing(const GroupConfigs& configs);
GroupTiming share_timing(const GroupConfigs& configs);

/// The settings of a work queue that a share group creates: Kafka's defaults.
inline QueueSettings share_queue_settings() { return {.max_attempts = 5, .in_flight = 2'000, .of_share_group = true}; }

/// The settings in effect for a work queue of `topic`: the configs of its share group override its own. The result has
/// a subscriber only if the dead-letter topic comes from the configs, because configs do not say for which source
/// topics the dead-letter topic is meant.
QueueSettings effective_settings(const View& view, std::string_view topic, std::string_view group, QueueSettings own);

/// The group's state in the partition, if it is a work queue there. It lives as long as the view.
const GroupInfo* find_queue(const View& view, const PartitionInfo& partition, std::string_view group);
bool has_share_queue(const View& view, const PartitionInfo& partition, std::string_view group);
/// All partitions in which the share group has a work queue, ordered by topic and index.
std::vector<PartitionPtr> share_partitions(const View& view, std::string_view group);
/// The partition was added to a topic that the share group had already, so all its records are new to the group.
bool was_added_under(const View& view, const PartitionInfo& partition, std::string_view group);

}  // namespace walrus::metadata
