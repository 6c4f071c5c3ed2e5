#include "metadata/state/consumer_groups/group_config_table.h"

#include <fmt/core.h>

#include <memory>
#include <utility>

#include "metadata/state/budget.h"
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

/// Empty configs are removed.
void put_group_configs(Draft& draft, const std::string& group, ConfiguredGroup after) {
  auto& groups = draft.stripe_for_writing(group).group_configs;
  const auto before = groups.get(group);
  draft.count(Table::kGroupConfigs, before ? cost_of(group, *before) : TableUse(),
              after.configs.empty() ? TableUse() : cost_of(group, after));
  if (after.configs.empty()) return groups.erase(group);
  groups[group] = std::make_shared<const ConfiguredGroup>(std::move(after));
}

Status check_sizes(const SetGroupConfigs& command) {
  if (!command.group().empty() && command.group().size() <= kMaxConsumerGroupBytes &&
      command.configs().ByteSizeLong() <= kMaxGroupConfigBytes) {
    return {};
  }
  return fail(ErrorCode::kInvalidArgument, fmt::format("a group has a name of 1 to {} bytes, and {} bytes of configs",
                                                       kMaxConsumerGroupBytes, kMaxGroupConfigBytes));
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
  WALRUS_TRY(check_sizes(command));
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
  if (draft.has(Feature::kBudget)) {
    after.changed = draft.version();
    if (before.empty() && !after.configs.empty()) {
      WALRUS_TRY(check_growth(draft, cost_of(command.group(), after).bytes));
    }
  } else if (before.empty() && draft.counted_usage()[Table::kGroupConfigs].entries >= kFormerMaxConfiguredGroups) {
    return fail(ErrorCode::kRefused, fmt::format("{} groups have configs already", kFormerMaxConfiguredGroups));
  }
  put_group_configs(draft, command.group(), std::move(after));
  return {};
}

void renew_group_configs(Draft& draft, const std::string& group) {
  ConfiguredGroup renewed = configured_group(draft, group);
  if (!draft.has(Feature::kBudget) || renewed.configs.empty()) return;
  renewed.changed = draft.version();
  put_group_configs(draft, group, std::move(renewed));
}

void erase_group_configs(Draft& draft, const std::string& group) { put_group_configs(draft, group, {}); }

void write_group_configs(const View::Stripe& stripe, Snapshot& to) {
  for (const auto& [group, configured] : stripe.group_configs) {
    SetGroupConfigs& written = *to.add_group_configs();
    written.set_group(group);
    *written.mutable_configs() = to_config_list(configured->configs);
    if (const auto& user = configured->dead_topic_set_by) *written.mutable_dead_topic_set_by() = to_message(*user);
    written.set_changed(configured->changed);
  }
}

Status restore_group_configs(Draft& draft, const Snapshot& from) {
  for (const SetGroupConfigs& read : from.group_configs()) {
    if (!check_sizes(read) || !group_configs(draft, read.group()).empty()) {
      return fail(ErrorCode::kCorrupt, "snapshot: invalid configs of a group");
    }
    put_group_configs(draft, read.group(),
                      {.configs = group_configs_in(read.configs()),
                       .dead_topic_set_by = principal_from(read.dead_topic_set_by()),
                       .changed = read.changed()});
  }
  return {};
}

}  // namespace walrus::metadata
