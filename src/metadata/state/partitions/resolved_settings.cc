#include "metadata/state/partitions/resolved_settings.h"

#include <algorithm>
#include <limits>
#include <string>

#include "base/limits.h"
#include "metadata/state/partitions/topic_settings.h"

namespace walrus::metadata {
namespace {

std::string_view setting_in(const TopicConfigs& configs, std::string_view name, std::string_view otherwise = {}) {
  const auto found = configs.find(name);
  return found == configs.end() ? otherwise : found->second;
}

bool deletes_by_policy(const TopicConfigs& configs) {
  return setting_in(configs, "cleanup.policy", "delete").contains("delete");
}

/// As configs_of_options(), with the settings that Kafka does not have.
TopicConfigs configs_of_values(const TopicInfo& topic) {
  const auto limit = [](std::uint64_t value) { return value == 0 ? "-1" : std::to_string(value); };
  TopicConfigs configs = configs_of_options(topic.options);
  configs.emplace(kFsyncConfig, topic.options.fsync ? to_string(*topic.options.fsync) : std::string(kNodeFsync));
  configs.emplace(kWriteRateConfig, limit(topic.options.max_bytes_per_second));
  configs.emplace(kRetentionRecordsConfig, limit(topic.options.retention_records));
  configs.emplace(kSegmentRecordsConfig, limit(topic.segment_entries));
  return configs;
}

/// Chooses a policy with which the topic can have its present options.
void keep_cleanup_policy(TopicInfo& topic) {
  const bool has_limit = topic.options.retention_ms != 0 || topic.options.retention_bytes != 0;
  const bool compacts = setting_in(topic.configs, "cleanup.policy").contains("compact");
  if (compacts == topic.options.compacted && (deletes_by_policy(topic.configs) || !has_limit)) return;
  topic.configs["cleanup.policy"] = topic.options.compacted ? "compact,delete" : "delete";
}

}  // namespace

TopicConfigs configs_of_defaults(const TopicOptions& defaults) {
  const TopicConfigs unset = configs_of_values({});
  TopicConfigs configs = configs_of_values({.options = defaults});
  std::erase_if(configs, [&](const auto& config) { return unset.at(config.first) == config.second; });
  return configs;
}

bool asks_for_flushes(const TopicConfigs& configs) {
  const auto is_set = [&](std::string_view name) {
    const std::uint64_t limit = limit_in(setting_in(configs, name));
    return limit != 0 && limit < std::numeric_limits<std::int64_t>::max();
  };
  return is_set("flush.messages") || is_set("flush.ms");
}

void resolve_settings(TopicInfo& topic) {
  TopicConfigs values = with_defaults(topic.configs, topic.inherited);
  if (asks_for_flushes(topic.configs)) values.emplace(kFsyncConfig, "always");
  values.merge(configs_of_defaults(*topic.at_creation));
  const auto limit = [&](std::string_view name) { return limit_in(setting_in(values, name)); };
  const bool deletes = deletes_by_policy(values);
  const Result<SyncPolicy> fsync = parse_sync_policy(setting_in(values, kFsyncConfig));
  const std::uint64_t message_bytes = limit("max.message.bytes");
  topic.options = {.fsync = fsync ? std::optional(*fsync) : std::nullopt,
                   .retention_ms = deletes ? limit("retention.ms") : 0,
                   .retention_bytes = deletes ? limit("retention.bytes") : 0,
                   .retention_records = limit(kRetentionRecordsConfig),
                   .max_bytes_per_second = limit(kWriteRateConfig),
                   .max_message_bytes = message_bytes == limits::kMaxDecompressedBatchBytes
                                            ? 0
                                            : static_cast<std::uint32_t>(message_bytes),
                   .log_append_time = setting_in(values, "message.timestamp.type") == "LogAppendTime",
                   .compacted = setting_in(values, "cleanup.policy").contains("compact")};
  topic.segment_entries = limit(kSegmentRecordsConfig);
  topic.effective = parse_configs(topic);
}

void resolve_keeping_options(TopicInfo& topic) {
  const TopicConfigs kept = configs_of_values(topic);
  keep_cleanup_policy(topic);
  resolve_settings(topic);
  for (const auto& [name, value] : configs_of_values(topic)) {
    if (value != kept.at(name)) topic.configs[name] = kept.at(name);
  }
  resolve_settings(topic);
}

TopicInfo with_chosen_settings(TopicInfo topic, const TopicOptions& node_defaults) {
  if (topic.at_creation) return topic;
  // Before Feature::kClusterDefaults, ALTER with retention_ms=0 left no other trace than the version.
  const bool may_keep_all = topic.options_version > topic.id.value() && topic.configs.empty() && topic.mirror.empty();
  if (may_keep_all && !topic.inherited && topic.options.retains_all() && !topic.options.compacted) {
    topic.configs = {{"retention.bytes", "-1"}, {"retention.ms", "-1"}};
  }
  topic.at_creation = node_defaults;
  resolve_keeping_options(topic);
  return topic;
}

}  // namespace walrus::metadata
