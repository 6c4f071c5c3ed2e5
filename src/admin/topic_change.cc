#include "admin/topic_change.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "admin/known_configs.h"
#include "admin/topic_configs.h"
#include "base/limits.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/partitions/topic_settings.h"

namespace walrus::admin {
namespace {

using metadata::TopicConfigs;

Status change_list(metadata::TopicConfigs& configs, const std::string& name, std::string_view items, bool appends) {
  const KnownConfig* const known = find_config(name);
  if (known == nullptr || known->type != ConfigType::kList) {
    return fail(ErrorCode::kInvalidArgument, name + " is no list: set its whole value");
  }
  std::string& value = configs.try_emplace(name, known->value).first->second;
  std::vector<std::string_view> list = list_items(value);
  for (const std::string_view item : list_items(items.substr(0, limits::kMaxTopicConfigBytes + 1))) {
    if (!appends) std::erase(list, item);
    if (appends && !item.empty()) list.push_back(item);
  }
  value = fmt::to_string(fmt::join(list, ","));
  return {};
}

Result<TopicConfigs> changed_configs(const TopicConfigs& before, const ConfigChange& change) {
  TopicConfigs configs = before;
  // Kafka's tools replace all configs that they know.
  if (change.replace_all) {
    std::erase_if(configs, [](const auto& one) { return !metadata::is_walrus_config(one.first); });
  }
  if (metadata::asks_for_flushes(change.set)) configs.erase(std::string(metadata::kFsyncConfig));
  for (const auto& [name, value] : change.set) configs.insert_or_assign(name, value);
  for (const std::string& name : change.unset) configs.erase(name);
  for (const auto& [name, items] : change.append) WALRUS_TRY(change_list(configs, name, items, true));
  for (const auto& [name, items] : change.subtract) WALRUS_TRY(change_list(configs, name, items, false));
  return configs;
}

/// Kafka's names of the retention are accepted for a compacted topic, and have no effect there.
Status check_retention(const metadata::TopicInfo& before, const metadata::TopicInfo& after, const TopicChange& change) {
  const auto is_limit = [](const auto& config) { return config.first.contains("retention.") && config.second != "-1"; };
  const bool sets_limit = std::ranges::any_of(change.aliased, is_limit) || after.options.retention_records != 0;
  if (!sets_limit || !after.effective.compact_only || before.options.retention_records != 0) return {};
  return fail(ErrorCode::kRefused,
              "retention would delete the newest values of keys; to allow that, first set "
              "cleanup.policy=compact,delete");
}

/// Writes the settings of `topic` as levels before Feature::kChosenSettings store them. `stored` are its configs so
/// far.
void write_former_form(const metadata::View& view, const metadata::TopicInfo& topic, const TopicConfigs& stored,
                       bool names_configs, auto& command) {
  *command.mutable_settings() = metadata::to_settings(topic.options);
  command.set_segment_entries(topic.segment_entries);
  TopicConfigs configs = topic.configs;
  std::erase_if(configs, [&](const auto& config) {
    const bool is_implied = config.first == "max.message.bytes" && topic.options.max_message_bytes == 0;
    return metadata::is_walrus_config(config.first) || (is_implied && !names_configs && !stored.contains(config.first));
  });
  if (configs != stored && (names_configs || view.has(metadata::Feature::kClusterDefaults))) {
    metadata::write_configs(configs, *command.mutable_configs());
  }
}

}  // namespace

Result<ConfigChange> TopicChange::with_aliased() const {
  ConfigChange all = configs.value_or(ConfigChange());
  for (const auto& [name, value] : aliased) {
    if (all.set.try_emplace(name, value).first->second == value && std::ranges::count(all.unset, name) == 0) continue;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} and {} are one setting: give it once", find_config(name)->alias, name));
  }
  return all;
}

Result<metadata::Command> plan_options(const metadata::View& view, const metadata::TopicInfo& topic,
                                       const TopicChange& change, const TopicDefaults& defaults) {
  const metadata::TopicInfo before = metadata::with_chosen_settings(topic, defaults.options());
  metadata::TopicInfo after = before;
  after.replicas_wanted = change.replicas.value_or(topic.replicas_wanted);
  WALRUS_ASSIGN(const ConfigChange all, change.with_aliased());
  WALRUS_ASSIGN(after.configs, changed_configs(before.configs, all));
  if (change.configs) {
    WALRUS_ASSIGN(after.configs,
                  checked_configs(after.configs, after.replicas_wanted, before.configs, metadata::has_bucket(view)));
  } else if (change.replicas) {
    WALRUS_TRY(check_min_insync(topic.effective.min_insync_replicas, *change.replicas));
  }
  metadata::resolve_settings(after);
  WALRUS_TRY(check_retention(before, after, change));

  metadata::Command command;
  metadata::SetTopicOptions& set = *command.mutable_set_topic_options();
  set.set_topic_id(topic.id.value());
  set.set_expected_version(topic.options_version);
  if (change.replicas) set.set_replicas(*change.replicas);
  if (!change.configs && change.aliased.empty()) return command;
  if (topic.at_creation) {
    metadata::write_configs(after.configs, *set.mutable_configs());
    return command;
  }
  write_former_form(view, after, topic.configs, change.configs.has_value(), set);
  // to_settings() leaves these out unless they are set.
  if (topic.options.max_message_bytes != 0) {
    set.mutable_settings()->set_max_message_bytes(after.options.max_message_bytes);
  }
  if (topic.options.log_append_time) set.mutable_settings()->set_log_append_time(after.options.log_append_time);
  if (topic.options.compacted) set.mutable_settings()->set_compacted(after.options.compacted);
  return command;
}

Status plan_first_settings(const metadata::View& view, const TopicChange& change, bool takes_largest_batches,
                           const TopicDefaults& defaults, metadata::SetPartitions& create) {
  WALRUS_ASSIGN(const ConfigChange all, change.with_aliased());
  metadata::TopicInfo topic{.at_creation = defaults.options()};
  WALRUS_ASSIGN(topic.configs, checked_configs(all.set, create.replicas(), change.aliased, metadata::has_bucket(view)));
  const metadata::TopicConfigsPtr& chosen_defaults = view.cluster_defaults();
  if (takes_largest_batches && !(chosen_defaults && chosen_defaults->contains("max.message.bytes"))) {
    topic.configs.emplace("max.message.bytes", std::to_string(limits::kMaxDecompressedBatchBytes));
  }
  metadata::resolve_settings(topic);
  WALRUS_TRY(check_retention({}, topic, change));
  if (!view.has(metadata::Feature::kChosenSettings)) {
    write_former_form(view, topic, {}, change.configs.has_value(), create);
    return {};
  }
  *create.mutable_at_creation() = metadata::to_settings(defaults.options());
  metadata::write_configs(topic.configs, *create.mutable_configs());
  return {};
}

}  // namespace walrus::admin
