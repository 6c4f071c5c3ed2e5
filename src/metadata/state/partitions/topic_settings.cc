#include "metadata/state/partitions/topic_settings.h"

#include <fmt/core.h>

#include <charconv>

#include "base/limits.h"

namespace walrus::metadata {

namespace {

Result<std::optional<SyncPolicy>> read_fsync(const TopicSettings& settings) {
  const std::chrono::milliseconds interval(settings.fsync_interval_ms());
  switch (settings.fsync()) {
    case TopicSettings::NODE_DEFAULT:
      return std::nullopt;
    case TopicSettings::ALWAYS:
      return SyncPolicy{};
    case TopicSettings::INTERVAL:
      if (interval.count() == 0) {
        return fail(ErrorCode::kInvalidArgument, "the fsync interval is 0 ms; it must be at least 1");
      }
      return SyncPolicy{.kind = SyncPolicy::Kind::kInterval, .interval = interval};
    case TopicSettings::NEVER:
      return SyncPolicy{.kind = SyncPolicy::Kind::kNever};
    default:
      return fail(ErrorCode::kInvalidArgument, "unknown fsync policy");
  }
}

TopicSettings::Fsync fsync_number(SyncPolicy::Kind kind) {
  switch (kind) {
    case SyncPolicy::Kind::kAlways:
      return TopicSettings::ALWAYS;
    case SyncPolicy::Kind::kInterval:
      return TopicSettings::INTERVAL;
    case SyncPolicy::Kind::kNever:
      return TopicSettings::NEVER;
  }
  return TopicSettings::ALWAYS;
}

}  // namespace

Status apply_settings(const TopicSettings& settings, TopicOptions& options) {
  if (settings.has_fsync()) {
    WALRUS_ASSIGN(options.fsync, read_fsync(settings));
  }
  if (settings.has_retention_ms()) options.retention_ms = settings.retention_ms();
  if (settings.has_retention_bytes()) options.retention_bytes = settings.retention_bytes();
  if (settings.has_retention_records()) options.retention_records = settings.retention_records();
  if (settings.has_max_bytes_per_second()) options.max_bytes_per_second = settings.max_bytes_per_second();
  if (settings.has_max_message_bytes()) options.max_message_bytes = settings.max_message_bytes();
  if (settings.has_log_append_time()) options.log_append_time = settings.log_append_time();
  if (settings.has_compacted()) options.compacted = settings.compacted();
  return {};
}

void write_fsync(const SyncPolicy& policy, TopicSettings& settings) {
  settings.set_fsync(fsync_number(policy.kind));
  if (policy.kind != SyncPolicy::Kind::kInterval) return;
  settings.set_fsync_interval_ms(static_cast<std::uint32_t>(policy.interval.count()));
}

TopicSettings to_settings(const TopicOptions& options) {
  TopicSettings settings;
  settings.set_fsync(TopicSettings::NODE_DEFAULT);
  if (options.fsync) write_fsync(*options.fsync, settings);
  settings.set_retention_ms(options.retention_ms);
  settings.set_retention_bytes(options.retention_bytes);
  settings.set_retention_records(options.retention_records);
  settings.set_max_bytes_per_second(options.max_bytes_per_second);
  if (options.max_message_bytes != 0) settings.set_max_message_bytes(options.max_message_bytes);
  if (options.log_append_time) settings.set_log_append_time(true);
  if (options.compacted) settings.set_compacted(true);
  return settings;
}

Result<TopicConfigs> read_configs(const ConfigList& list) {
  TopicConfigs configs;
  std::size_t bytes = 0;
  for (const ConfigList::Config& config : list.configs()) {
    bytes += config.name().size() + config.value().size();
    if (!configs.empty() && config.name() <= configs.rbegin()->first) {
      return fail(ErrorCode::kInvalidArgument, "the configs are not ordered by name");
    }
    configs.emplace_hint(configs.end(), config.name(), config.value());
  }
  if (bytes > limits::kMaxTopicConfigBytes) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("the configs of a topic have {} bytes; at most {} are kept",
                                                         bytes, limits::kMaxTopicConfigBytes));
  }
  return configs;
}

void write_configs(const TopicConfigs& configs, ConfigList& list) {
  for (const auto& [name, value] : configs) {
    ConfigList::Config& config = *list.add_configs();
    config.set_name(name);
    config.set_value(value);
  }
}

std::string_view config_of(const TopicInfo& topic, std::string_view name) {
  const auto found = topic.configs.find(name);
  return found == topic.configs.end() ? std::string_view() : found->second;
}

std::int64_t number_config(const TopicInfo& topic, std::string_view name, std::int64_t otherwise) {
  const std::string_view value = config_of(topic, name);
  std::from_chars(value.data(), value.data() + value.size(), otherwise);
  return otherwise;
}

std::uint32_t min_insync_replicas(const TopicInfo& topic) {
  return static_cast<std::uint32_t>(number_config(topic, "min.insync.replicas", 1));
}

}  // namespace walrus::metadata
