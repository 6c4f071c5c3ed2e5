#include "metadata/state/consumer_groups/group_configs.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::metadata {
namespace {

GroupTiming timing_in(const GroupConfigs& configs, std::string_view session_config, std::string_view heartbeat_config) {
  using std::chrono::milliseconds;
  const milliseconds session(number_in(configs, session_config).value_or(kGroupSessionTimeout.count()));
  const auto heartbeat = number_in(configs, heartbeat_config);
  return {session, heartbeat ? milliseconds(*heartbeat) : std::min(kGroupHeartbeatInterval, session / 3)};
}

}  // namespace

const ConfiguredGroup& configured_group(const View& view, std::string_view group) {
  static const ConfiguredGroup none;
  const auto* const found = view.stripe(View::stripe_of(group)).group_configs.find(group);
  return found == nullptr ? none : **found;
}

std::optional<std::string_view> text_in(const GroupConfigs& configs, std::string_view name) {
  const auto found = configs.find(name);
  if (found == configs.end()) return std::nullopt;
  return found->second;
}

std::optional<std::uint32_t> number_in(const GroupConfigs& configs, std::string_view name) {
  const std::string_view text = text_in(configs, name).value_or("");
  std::uint32_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc()) return std::nullopt;
  return number;
}

GroupTiming consumer_timing(const GroupConfigs& configs) {
  return timing_in(configs, kConsumerSessionConfig, kConsumerHeartbeatConfig);
}

GroupTiming share_timing(const GroupConfigs& configs) {
  return timing_in(configs, kShareSessionConfig, kShareHeartbeatConfig);
}

QueueSettings effective_settings(const View& view, std::string_view topic, std::string_view group, QueueSettings own) {
  if (!own.of_share_group) return own;
  const auto& [configs, dead_topic_set_by, changed] = configured_group(view, group);
  own.lease_ms = number_in(configs, kShareLeaseConfig).value_or(own.lease_ms);
  own.max_attempts = number_in(configs, kShareAttemptsConfig).value_or(own.max_attempts);
  own.in_flight = number_in(configs, kShareInFlightConfig).value_or(own.in_flight);
  const auto dead = text_in(configs, kDeadTopicConfig);
  const bool confirmed_by_queue = dead == own.dead_topic && own.dead_topic_set_by;
  // A group that reads its own dead letters would otherwise get them forever.
  if (dead && dead != topic && !confirmed_by_queue) {
    own.dead_topic = *dead;
    own.dead_topic_set_by = dead_topic_set_by;
  } else {
    own.subscriber.reset();
  }
  return own;
}

const GroupInfo* find_queue(const View& view, const PartitionInfo& partition, std::string_view group) {
  const GroupInfo* const found = view.groups(partition)->find(group);
  return found != nullptr && found->queue ? found : nullptr;
}

bool has_share_queue(const View& view, const PartitionInfo& partition, std::string_view group) {
  const GroupInfo* const found = find_queue(view, partition, group);
  return found != nullptr && found->of_share_group();
}

std::vector<PartitionPtr> share_partitions(const View& view, std::string_view group) {
  std::vector<PartitionPtr> partitions;
  const auto& index = view.stripe(View::stripe_of(group)).share_queues;
  for (auto at = index.lower_bound(std::pair(std::string(group), PartitionId())); at != index.end(); ++at) {
    if (at->first.first != group) break;
    partitions.push_back(view.find_partition(at->first.second));
  }
  std::ranges::sort(partitions, {}, [](const auto& one) { return std::pair(one->topic->id, one->index); });
  return partitions;
}

bool was_added_under(const View& view, const PartitionInfo& partition, std::string_view group) {
  const Version added = created_at(partition.id);
  if (const ConsumerGroupPtr known = find_consumer_group(view, group); known && known->subscribed) {
    const auto since = known->subscribed->find(partition.topic->id);
    if (since != known->subscribed->end() && since->second < added) return true;
  }
  // A group may also have a topic without a recorded subscription: from an earlier metadata level, or by a reset of its
  // offsets. A queue's generation begins as the version of the metadata in which the queue was made.
  for (std::uint32_t index = 0; index < partition.index; ++index) {
    const PartitionPtr older = view.find_partition(*partition.topic, index);
    if (created_at(older->id) == added) break;
    const GroupInfo* const queue = find_queue(view, *older, group);
    if (queue != nullptr && queue->generation < added) return true;
  }
  return false;
}

}  // namespace walrus::metadata
