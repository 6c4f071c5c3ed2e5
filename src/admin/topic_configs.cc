#include "admin/topic_configs.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/partitions/topic_settings.h"

namespace walrus::admin {
namespace {

using metadata::TopicConfigs;
using metadata::TopicOptions;

/// The value that was set; else Kafka's default.
std::string_view value_of(const TopicConfigs& configs, std::string_view name) {
  const auto found = configs.find(name);
  return found == configs.end() ? find_config(name)->value : found->second;
}

std::int64_t number_of(const TopicConfigs& configs, std::string_view name) {
  const std::string_view value = value_of(configs, name);
  std::int64_t number = 0;
  std::from_chars(value.data(), value.data() + value.size(), number);
  return number;
}

}  // namespace

std::size_t max_message_bytes(const TopicOptions& options) {
  return options.max_message_bytes != 0 ? options.max_message_bytes : limits::kMaxDecompressedBatchBytes;
}

Status check_min_insync(std::uint64_t min_insync, std::uint32_t replicas) {
  const std::uint32_t quorum = replicas / 2 + 1;
  if (min_insync <= quorum) return {};
  return fail(ErrorCode::kRefused, fmt::format("min.insync.replicas={}: a write is acknowledged by {} of {} replicas",
                                               min_insync, quorum, replicas));
}

Result<TopicConfigs> checked_configs(TopicConfigs configs, std::uint32_t replicas, const TopicConfigs& already,
                                     bool has_bucket) {
  bool lag_changes = false;
  for (auto& [name, value] : configs) {
    if (const auto kept = already.find(name); kept != already.end() && kept->second == value) continue;
    WALRUS_ASSIGN(value, check_config(name, value));
    lag_changes = lag_changes || name.ends_with(".compaction.lag.ms");
  }
  if (lag_changes && number_of(configs, "min.compaction.lag.ms") > number_of(configs, "max.compaction.lag.ms")) {
    return fail(ErrorCode::kInvalidArgument, "min.compaction.lag.ms is greater than max.compaction.lag.ms");
  }
  if (!has_bucket && value_of(configs, "remote.storage.enable") == "true" &&
      value_of(already, "remote.storage.enable") != "true") {
    return fail(ErrorCode::kInvalidArgument, "remote.storage.enable=true: all records are kept on the nodes");
  }
  WALRUS_TRY(check_min_insync(static_cast<std::uint64_t>(number_of(configs, "min.insync.replicas")), replicas));
  return configs;
}

TopicOptions options_from(const TopicConfigs& configs, const TopicDefaults& defaults) {
  metadata::TopicInfo topic{.configs = configs, .at_creation = defaults.options()};
  metadata::resolve_settings(topic);
  return topic.options;
}

TopicConfigs configs_of(const metadata::TopicInfo& topic, const TopicDefaults& defaults) {
  return topic.at_creation ? topic.configs : metadata::with_chosen_settings(topic, defaults.options()).configs;
}

TopicDefaults defaults_of(const metadata::TopicInfo& topic, TopicDefaults defaults) {
  if (!topic.at_creation) return defaults;
  defaults.fsync = topic.at_creation->fsync.value_or(SyncPolicy());
  defaults.retention_ms = topic.at_creation->retention_ms;
  defaults.retention_bytes = topic.at_creation->retention_bytes;
  defaults.max_message_bytes = topic.at_creation->max_message_bytes;
  return defaults;
}

std::vector<TopicConfig> all_configs(const metadata::View& view, const TopicConfigs& set, std::uint32_t replicas,
                                     const TopicDefaults& defaults, const metadata::TopicConfigsPtr& inherited) {
  TopicConfigs unset = metadata::configs_of_defaults(defaults.options());
  unset.merge(metadata::configs_of_options({}));
  if (metadata::asks_for_flushes(set)) unset[std::string(metadata::kFsyncConfig)] = "always";
  unset["min.insync.replicas"] = std::to_string(metadata::fewest_replicas(view.nodes(), replicas) / 2 + 1);
  const TopicConfigs chosen = metadata::with_defaults(set, inherited);
  if (metadata::has_bucket(view) && metadata::asks_for_tiering(chosen)) unset["remote.storage.enable"] = "true";
  if (const auto both = set.find("message.timestamp.difference.max.ms"); both != set.end()) {
    unset["message.timestamp.after.max.ms"] = unset["message.timestamp.before.max.ms"] = both->second;
  }
  std::map<std::string_view, TopicConfig> all;
  for (const KnownConfig& known : known_configs()) {
    if (known.retired) continue;
    all[known.name] = {.name = std::string(known.name),
                       .value = std::string(value_of(unset, known.name)),
                       .is_default = true,
                       .type = known.type,
                       .help = known.help};
  }
  for (const auto& [name, value] : chosen) {
    const KnownConfig* const known = find_config(name);
    all[name] = known != nullptr ? TopicConfig{.name = name, .value = value, .type = known->type, .help = known->help}
                                 : TopicConfig{.name = name, .value = value};
    all[name].is_default = all[name].is_cluster_wide = !set.contains(name);
  }
  std::vector<TopicConfig> list;
  list.reserve(all.size());
  for (auto& [name, config] : all) list.push_back(std::move(config));
  return list;
}

std::vector<TopicConfig> all_configs(const metadata::View& view, const metadata::TopicInfo& topic,
                                     const TopicDefaults& defaults) {
  const TopicDefaults at_creation = defaults_of(topic, defaults);
  const TopicConfigs of_node = metadata::configs_of_defaults(at_creation.options());
  auto all = all_configs(view, configs_of(topic, defaults), topic.replicas_wanted, at_creation, topic.inherited);
  for (TopicConfig& config : all) {
    const auto found = of_node.find(config.name);
    config.is_of_creation = config.is_default && !config.is_cluster_wide && found != of_node.end() &&
                            found->second == config.value && config.value != find_config(config.name)->value;
  }
  return all;
}

}  // namespace walrus::admin
