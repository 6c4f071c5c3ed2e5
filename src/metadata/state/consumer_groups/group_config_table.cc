#include "metadata/state/consumer_groups/group_config_table.h"

#include <fmt/core.h>

#include <memory>
#include <utility>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/cursors/queue_message.h"

namespace walrus::metadata {
namespace {

constexpr std::size_t kMaxGroupConfigBytes = 2'048;

GroupConfigs group_configs_in(const ConfigList& list) {
  GroupConfigs configs;
  for (const ConfigList::Config& config : list.configs()) configs[config.name()] = config.value();
  return configs;
}

}  // namespace

ConfigList to_config_list(const GroupConfigs& configs) {
  ConfigList list;
  for (const auto& [name, value] : configs) {
    ConfigList::Config& config = *list.add_configs();
    config.set_name(name);
    config.set_value(value);
  }
  return list;
}

Status set_group_configs(Draft& draft, const SetGroupConfigs& command) {
  if (command.group().empty() || command.group().size() > kMaxConsumerGroupBytes ||
      command.configs().ByteSizeLong() > kMaxGroupConfigBytes) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("a group has a name of 1 to {} bytes, and {} bytes of configs",
                                                         kMaxConsumerGroupBytes, kMaxGroupConfigBytes));
  }
  const GroupConfigs before = group_configs(draft, command.group());
  ConfiguredGroup after{.configs = group_configs_in(command.configs()),
                        .dead_topic_set_by = principal_from(command.dead_topic_set_by())};
  if (after.configs == before && !after.dead_topic_set_by) return {};
  if (after.configs != before && before != group_configs_in(command.expected())) {
    return fail(ErrorCode::kConflict, "the configs have changed");
  }
  if (!after.dead_topic_set_by && text_in(after.configs, kDeadTopicConfig) == text_in(before, kDeadTopicConfig)) {
    after.dead_topic_set_by = configured_group(draft, command.group()).dead_topic_set_by;
  }
  ConfiguredGroups& groups = draft.configured_groups_for_writing();
  if (before.empty() && groups.size() >= kMaxConfiguredGroups) {
    return fail(ErrorCode::kRefused, fmt::format("{} groups have configs already", kMaxConfiguredGroups));
  }
  if (after.configs.empty()) {
    groups.erase(command.group());
  } else {
    groups[command.group()] = std::make_shared<const ConfiguredGroup>(std::move(after));
  }
  return {};
}

void write_group_configs(const Draft& draft, Snapshot& to) {
  if (draft.configured_groups() == nullptr) return;
  for (const auto& [group, configured] : *draft.configured_groups()) {
    SetGroupConfigs& written = *to.add_group_configs();
    written.set_group(group);
    *written.mutable_configs() = to_config_list(configured->configs);
    if (const auto& user = configured->dead_topic_set_by) *written.mutable_dead_topic_set_by() = to_message(*user);
  }
}

Status restore_group_configs(Draft& draft, const Snapshot& from) {
  for (const SetGroupConfigs& read : from.group_configs()) {
    if (!set_group_configs(draft, read)) return fail(ErrorCode::kCorrupt, "snapshot: invalid configs of a group");
  }
  return {};
}

}  // namespace walrus::metadata
