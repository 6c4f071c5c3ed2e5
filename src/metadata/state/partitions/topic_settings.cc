#include "metadata/state/partitions/topic_settings.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>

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

struct ConfigValues {
  const TopicConfigs& configs;

  std::string_view text(std::string_view name) const {
    const auto found = configs.find(name);
    return found == configs.end() ? std::string_view() : found->second;
  }
  /// The number that the value begins with, unless it is below `min`.
  std::optional<std::int64_t> number(std::string_view name,
                                     std::int64_t min = std::numeric_limits<std::int64_t>::min()) const {
    const std::string_view value = text(name);
    std::int64_t parsed = 0;
    const bool valid = std::from_chars(value.data(), value.data() + value.size(), parsed).ec == std::errc();
    return valid && parsed >= min ? std::optional(parsed) : std::nullopt;
  }
  /// Leaves `to` alone unless the whole value is a number of at least `min`: "7 days" must not delete after 7 ms.
  template <class Number, class To>
  void read_exactly(std::string_view name, Number min, To& to) const {
    const std::string_view value = text(name);
    Number parsed = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), parsed);
    if (error == std::errc() && end == value.data() + value.size() && parsed >= min) to = static_cast<To>(parsed);
  }
};

void parse_compression(const ConfigValues& set, EffectiveConfigs& to) {
  // Earlier versions have stored configs without checking them, so a level may be out of its bounds.
  const auto level = [&](std::string_view name, int otherwise, int min, int max) {
    return static_cast<int>(std::min<std::int64_t>(set.number(name, min).value_or(otherwise), max));
  };
  const std::string_view type = set.text("compression.type");
  if (type == "uncompressed") {
    to.compression = CompressionType::kUncompressed;
  } else if (type == "gzip") {
    to.compression = CompressionType::kGzip;
    to.compression_level = level("compression.gzip.level", -1, 1, 9);
  } else if (type == "snappy") {
    to.compression = CompressionType::kSnappy;
  } else if (type == "lz4") {
    to.compression = CompressionType::kLz4;
    to.compression_level = level("compression.lz4.level", 9, 1, 17);
  } else if (type == "zstd") {
    to.compression = CompressionType::kZstd;
    to.compression_level = level("compression.zstd.level", 3, -131'072, 22);
  }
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

Result<TopicConfigs> read_configs(const ConfigList& list, std::size_t max_bytes) {
  TopicConfigs configs;
  std::size_t bytes = 0;
  for (const ConfigList::Config& config : list.configs()) {
    bytes += config.name().size() + config.value().size();
    if (!configs.empty() && config.name() <= configs.rbegin()->first) {
      return fail(ErrorCode::kInvalidArgument, "the configs are not ordered by name");
    }
    configs.emplace_hint(configs.end(), config.name(), config.value());
  }
  if (bytes > max_bytes) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the configs of a topic have {} bytes; at most {} are kept", bytes, max_bytes));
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

TopicConfigs with_defaults(TopicConfigs configs, const TopicConfigsPtr& defaults) {
  if (defaults) configs.insert(defaults->begin(), defaults->end());
  return configs;
}

TopicConfigs configs_of_options(const TopicOptions& options) {
  const auto limit = [](std::uint64_t value) { return value == 0 ? "-1" : std::to_string(value); };
  const std::size_t message_bytes =
      options.max_message_bytes != 0 ? options.max_message_bytes : limits::kMaxDecompressedBatchBytes;
  return {{"max.message.bytes", std::to_string(message_bytes)},
          {"message.timestamp.type", options.log_append_time ? "LogAppendTime" : "CreateTime"},
          {"retention.bytes", limit(options.retention_bytes)},
          {"retention.ms", limit(options.retention_ms)}};
}

std::uint64_t limit_in(std::string_view value) {
  std::int64_t number = -1;
  std::from_chars(value.data(), value.data() + value.size(), number);
  return number < 0 ? 0 : std::max<std::uint64_t>(1, static_cast<std::uint64_t>(number));
}

EffectiveConfigs parse_configs(const TopicInfo& topic) {
  const TopicConfigs configs = with_defaults(topic.configs, topic.inherited);
  const ConfigValues set{configs};
  EffectiveConfigs to;
  to.min_insync_replicas = static_cast<std::uint32_t>(set.number("min.insync.replicas").value_or(1));
  to.segment_bytes = static_cast<std::uint64_t>(
      std::max(set.number("segment.bytes").value_or(limits::kSegmentBytes), limits::kMinSegmentBytes));
  if (const auto age = set.number("segment.ms", 1)) to.segment_age = std::chrono::milliseconds(*age);
  to.segment_jitter = std::chrono::milliseconds(set.number("segment.jitter.ms", 0).value_or(0));
  parse_compression(set, to);

  const auto either_way = set.number("message.timestamp.difference.max.ms", 0);
  to.timestamp_after_ms =
      set.number("message.timestamp.after.max.ms", 0).value_or(either_way.value_or(to.timestamp_after_ms));
  to.timestamp_before_ms = set.number("message.timestamp.before.max.ms", 0).or_else([&] { return either_way; });
  if (const auto bytes = set.number("max.decompressed.message.bytes", 0)) {
    to.max_decompressed_bytes = static_cast<std::size_t>(*bytes);
  }

  to.remote_storage = asks_for_tiering(configs);
  to.remote_copy_disabled = set.text("remote.log.copy.disable") == "true";
  to.local_retention_ms = set.number("local.retention.ms", 0);
  to.local_retention_bytes = set.number("local.retention.bytes", 0);

  to.compact_only = set.text("cleanup.policy") == "compact";
  set.read_exactly("delete.retention.ms", std::int64_t{0}, to.delete_retention_ms);
  set.read_exactly("min.compaction.lag.ms", std::int64_t{0}, to.min_compaction_lag_ms);
  set.read_exactly("max.compaction.lag.ms", std::int64_t{1}, to.max_compaction_lag_ms);
  set.read_exactly("min.cleanable.dirty.ratio", 0.0, to.min_dirty_ratio);
  set.read_exactly("segment.bytes", limits::kMinSegmentBytes, to.merged_bytes);
  to.merged_bytes = std::min(to.merged_bytes, limits::kCleanedSegmentBytes);
  if (const std::uint64_t retained = topic.options.retention_bytes; retained != 0) {
    to.merged_bytes = std::min(to.merged_bytes, retained / limits::kRetentionShares);
  }

  if (!topic.configs.contains("min.insync.replicas")) {
    // A default that is meant for three replicas must not stop the writers of a topic with one.
    to.min_insync_replicas = std::min(to.min_insync_replicas, topic.replicas_wanted / 2 + 1);
  }
  to.takes_dead_letters = set.text(kTakesDeadLettersConfig) != "false";
  return to;
}

bool asks_for_tiering(const TopicConfigs& configs) {
  const ConfigValues set{configs};
  if (const std::string_view chosen = set.text("remote.storage.enable"); !chosen.empty()) return chosen == "true";
  return set.number("local.retention.ms", 0) || set.number("local.retention.bytes", 0) ||
         set.text("remote.log.copy.disable") == "true";
}

}  // namespace walrus::metadata
