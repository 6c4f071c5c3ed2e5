#include "metadata/state/group_configs.h"

#include <charconv>

namespace walrus::metadata {

const GroupConfigs& group_configs(const View& view, std::string_view group) {
  static const GroupConfigs none;
  if (view.configured_groups() == nullptr) return none;
  const auto found = view.configured_groups()->find(group);
  return found == view.configured_groups()->end() ? none : *found->second;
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

QueueSettings effective_settings(const View& view, std::string_view topic, std::string_view group, QueueSettings own) {
  if (!own.of_share_group) return own;
  const GroupConfigs& configs = group_configs(view, group);
  own.lease_ms = number_in(configs, kShareLeaseConfig).value_or(own.lease_ms);
  own.max_attempts = number_in(configs, kShareAttemptsConfig).value_or(own.max_attempts);
  own.in_flight = number_in(configs, kShareInFlightConfig).value_or(own.in_flight);
  // A group that reads its own dead letters would otherwise get them forever.
  if (const auto dead = text_in(configs, kDeadTopicConfig); dead && dead != topic) own.dead_topic = *dead;
  return own;
}

const GroupInfo* find_queue(const View& view, const PartitionInfo& partition, std::string_view group) {
  const std::shared_ptr<const Groups> groups = view.groups(partition);
  const auto found = groups->find(group);
  return found != groups->end() && found->second.queue ? &found->second : nullptr;
}

}  // namespace walrus::metadata
