#include "admin/topic_configs.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <map>
#include <optional>
#include <string_view>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "metadata/state/placement.h"
#include "metadata/state/topic_settings.h"

namespace walrus::admin {
namespace {

using metadata::TopicConfigs;
using metadata::TopicOptions;
using metadata::TopicSettings;

enum class Kind { kText, kNumber, kSwitch };

struct KnownConfig {
  std::string_view name;
  std::string_view value;  ///< the default
  Kind kind = Kind::kNumber;
};

constexpr std::string_view kEndless = "9223372036854775807";

constexpr KnownConfig kKnownConfigs[] = {
    {"cleanup.policy", "delete", Kind::kText},
    {"compression.type", "producer", Kind::kText},
    {"delete.retention.ms", "86400000"},
    {"file.delete.delay.ms", "60000"},
    {"flush.messages", kEndless},
    {"flush.ms", kEndless},
    {"follower.replication.throttled.replicas", "", Kind::kText},
    {"index.interval.bytes", "4096"},
    {"leader.replication.throttled.replicas", "", Kind::kText},
    {"max.compaction.lag.ms", kEndless},
    {"max.message.bytes", "1048588"},
    {"message.downconversion.enable", "true", Kind::kSwitch},
    {"message.format.version", "3.0-IV1", Kind::kText},
    {"message.timestamp.after.max.ms", "3600000"},
    {"message.timestamp.before.max.ms", kEndless},
    {"message.timestamp.difference.max.ms", kEndless},
    {"message.timestamp.type", "CreateTime", Kind::kText},
    {"min.cleanable.dirty.ratio", "0.5", Kind::kText},
    {"min.compaction.lag.ms", "0"},
    {"min.insync.replicas", "1"},
    {"preallocate", "false", Kind::kSwitch},
    {"remote.storage.enable", "false", Kind::kSwitch},
    {"retention.bytes", "-1"},
    {"retention.ms", "-1"},
    {"segment.bytes", "1073741824"},
    {"segment.index.bytes", "10485760"},
    {"segment.jitter.ms", "0"},
    {"segment.ms", "604800000"},
    {"unclean.leader.election.enable", "false", Kind::kSwitch},
};

std::optional<std::int64_t> number_in(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

const KnownConfig* find_known(std::string_view name) {
  const auto* const found = std::ranges::find(kKnownConfigs, name, &KnownConfig::name);
  return found == std::end(kKnownConfigs) ? nullptr : found;
}

std::unexpected<Error> invalid(std::string_view name, std::string_view value, std::string_view reason) {
  return fail(ErrorCode::kInvalidArgument, fmt::format("{}={}: {}", name, value, reason));
}

Status check_kind(std::string_view name, const std::string& value) {
  const KnownConfig* known = find_known(name);
  if (name.empty()) return fail(ErrorCode::kInvalidArgument, "a config has no name");
  if (known == nullptr) return {};
  if (known->kind == Kind::kNumber && !number_in(value)) return invalid(name, value, "this is not a number");
  if (known->kind == Kind::kSwitch && value != "true" && value != "false") {
    return invalid(name, value, "this is neither true nor false");
  }
  return {};
}

/// The value that was set; else the default.
std::string_view value_of(const TopicConfigs& configs, std::string_view name) {
  const auto found = configs.find(name);
  return found == configs.end() ? find_known(name)->value : std::string_view(found->second);
}

/// -1 means no bound, which is 0 here. 0 is the shortest bound there is.
Result<std::uint64_t> bound_of(const TopicConfigs& configs, std::string_view name) {
  const std::string_view value = value_of(configs, name);
  const std::int64_t number = number_in(value).value_or(-2);
  if (number < -1) return invalid(name, value, "the least value is -1, for no bound");
  return number == -1 ? 0 : std::max<std::uint64_t>(1, static_cast<std::uint64_t>(number));
}

Result<bool> is_compacted(const TopicConfigs& configs) {
  const std::string_view policy = value_of(configs, "cleanup.policy");
  if (policy == "delete") return false;
  if (policy == "compact" || policy == "compact,delete" || policy == "delete,compact") return true;
  return invalid("cleanup.policy", policy, "it is delete, compact, or both with a comma");
}

Status check_promises(const TopicConfigs& configs, std::uint32_t replicas) {
  const std::string_view least = value_of(configs, "min.insync.replicas");
  if (number_in(least).value_or(0) < 1) return invalid("min.insync.replicas", least, "the least value is 1");
  WALRUS_TRY(check_min_insync(static_cast<std::uint64_t>(number_in(least).value_or(0)), replicas));
  if (value_of(configs, "remote.storage.enable") == "true") {
    return fail(ErrorCode::kRefused, "remote.storage.enable=true: all records are kept on the nodes");
  }
  return {};
}

/// The configs that select options, with the value that says what the options are.
TopicConfigs told_by(const TopicOptions& options) {
  const auto bound = [](std::uint64_t value) { return value == 0 ? "-1" : std::to_string(value); };
  const std::string_view largest = find_known("max.message.bytes")->value;
  return {{"cleanup.policy", options.compacted ? "compact" : "delete"},
          {"max.message.bytes",
           options.max_message_bytes == 0 ? std::string(largest) : std::to_string(options.max_message_bytes)},
          {"message.timestamp.type", options.log_append_time ? "LogAppendTime" : "CreateTime"},
          {"retention.bytes", bound(options.retention_bytes)},
          {"retention.ms", bound(options.retention_ms)}};
}

}  // namespace

Status check_min_insync(std::uint64_t min_insync, std::uint32_t replicas) {
  const std::uint32_t quorum = replicas / 2 + 1;
  if (min_insync <= quorum) return {};
  return fail(ErrorCode::kRefused, fmt::format("min.insync.replicas={}: a write is acknowledged by {} of {} replicas",
                                               min_insync, quorum, replicas));
}

Result<TopicSettings> settings_from(const TopicConfigs& configs, std::uint32_t replicas) {
  for (const auto& [name, value] : configs) {
    if (!is_utf8(name) || !is_utf8(value)) return fail(ErrorCode::kInvalidArgument, "configs must be text in UTF-8");
    WALRUS_TRY(check_kind(name, value));
  }
  WALRUS_TRY(check_promises(configs, replicas));
  TopicSettings settings;
  WALRUS_ASSIGN(const bool compacted, is_compacted(configs));
  WALRUS_ASSIGN(const std::uint64_t retention_ms, bound_of(configs, "retention.ms"));
  WALRUS_ASSIGN(const std::uint64_t retention_bytes, bound_of(configs, "retention.bytes"));
  const bool deletes = value_of(configs, "cleanup.policy") != "compact";
  settings.set_compacted(compacted);
  settings.set_retention_ms(deletes ? retention_ms : 0);
  settings.set_retention_bytes(deletes ? retention_bytes : 0);

  const std::string_view clock = value_of(configs, "message.timestamp.type");
  if (clock != "CreateTime" && clock != "LogAppendTime") {
    return invalid("message.timestamp.type", clock, "it is CreateTime or LogAppendTime");
  }
  settings.set_log_append_time(clock == "LogAppendTime");

  const std::string_view largest = value_of(configs, "max.message.bytes");
  const std::int64_t bytes = number_in(largest).value_or(-1);
  if (bytes < 0 || bytes > std::numeric_limits<std::int32_t>::max()) {
    return invalid("max.message.bytes", largest, "it is 0 to 2147483647");
  }
  settings.set_max_message_bytes(configs.contains("max.message.bytes") ? static_cast<std::uint32_t>(bytes) : 0);
  // A client that asks for a sync of each record gets it, whatever the policy of the node.
  if (value_of(configs, "flush.messages") == "1") settings.set_fsync(TopicSettings::ALWAYS);
  return settings;
}

TopicConfigs configs_of(const metadata::TopicInfo& topic) {
  TopicConfigs configs = topic.configs ? *topic.configs : TopicConfigs();
  TopicOptions selected;
  if (const auto settings = settings_from(configs, topic.replicas_wanted)) {
    (void)metadata::apply_settings(*settings, selected);  // cannot fail: these are settings of ours
  }
  const TopicConfigs then = told_by(selected);
  for (const auto& [name, value] : told_by(topic.options)) {
    if (then.at(name) == value) continue;
    configs.insert_or_assign(name, value);
  }
  return configs;
}

std::vector<TopicConfig> all_configs(const metadata::View& view, const metadata::TopicInfo& topic) {
  std::map<std::string, TopicConfig, std::less<>> all;
  for (const KnownConfig& known : kKnownConfigs) {
    all[std::string(known.name)] = {
        .name = std::string(known.name), .value = std::string(known.value), .is_default = true};
  }
  // What holds here without being set.
  all["min.insync.replicas"].value =
      std::to_string(metadata::fewest_replicas(view.nodes(), topic.replicas_wanted) / 2 + 1);
  for (const auto& [name, value] : configs_of(topic)) all[name] = {.name = name, .value = value};
  std::vector<TopicConfig> list;
  list.reserve(all.size());
  for (auto& [name, config] : all) list.push_back(std::move(config));
  return list;
}

}  // namespace walrus::admin
