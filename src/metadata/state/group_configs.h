// Reads the configs that Kafka clients set for a group; admin/group_configs.h checks them. They belong to the name:
// they can be set before the group exists, and outlive it. Pure; any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "metadata/state/view.h"

namespace walrus::metadata {

inline constexpr std::size_t kMaxConfiguredGroups = 10'000;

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
inline constexpr std::chrono::milliseconds kGroupHeartbeatInterval{1'000};

/// Those that are set. The result lives as long as the view.
const GroupConfigs& group_configs(const View& view, std::string_view group);
std::optional<std::string_view> text_in(const GroupConfigs& configs, std::string_view name);
std::optional<std::uint32_t> number_in(const GroupConfigs& configs, std::string_view name);

/// Of a work queue that a share group creates: Kafka's defaults.
inline QueueSettings share_queue_settings() { return {.max_attempts = 5, .in_flight = 2'000, .of_share_group = true}; }

/// The settings in effect for a work queue of `topic`: the configs of its share group override its own.
QueueSettings effective_settings(const View& view, std::string_view topic, std::string_view group, QueueSettings own);

/// The group's state in the partition, if it is a work queue there. It lives as long as the view.
const GroupInfo* find_queue(const View& view, const PartitionInfo& partition, std::string_view group);

}  // namespace walrus::metadata
