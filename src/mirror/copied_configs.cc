#include "mirror/copied_configs.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "admin/mirrored_options.h"
#include "admin/mirrors.h"
#include "admin/topic_configs.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "mirror/source_connection.h"

namespace walrus::mirror {
namespace {

bool differs_from_ours(const SourceConfigs& described, const admin::KnownConfig& known, const std::string& value,
                       const metadata::TopicConfigs& our_defaults) {
  // Before Kafka 3.6 this config limited both past and future timestamps. Its default accepts any time, whereas our
  // default for future timestamps does not.
  if (known.name == "message.timestamp.difference.max.ms" &&
      std::ranges::count(described.configs, "message.timestamp.after.max.ms",
                         &kafka::DescribeConfigsResponse::Config::name) == 0) {
    return true;
  }
  const auto ours = our_defaults.find(known.name);
  return value != (ours == our_defaults.end() ? known.value : ours->second);
}

std::string retention_text(std::uint64_t bound) { return bound == 0 ? "-1" : std::to_string(bound); }

}  // namespace

Result<CopiedConfigs> copied_configs(const SourceConfigs& described, const metadata::TopicConfigs& our_defaults) {
  if (described.error != kafka::KafkaError::kNone || described.configs.empty()) {
    return fail(ErrorCode::kUnavailable, "the source does not tell its configs: " + name_of(described.error));
  }
  CopiedConfigs copied;
  for (const auto& config : described.configs) {
    if (!config.value || metadata::is_walrus_config(config.name)) continue;  // see admin::kOptionsConfig
    const bool is_set = config.source == kafka::ConfigSource::kTopic;
    const admin::KnownConfig* const known = admin::find_config(config.name);
    const bool is_local = admin::is_local_config(config.name);
    if (known == nullptr || is_local) {
      if (is_set) {
        copied.omitted.push_back(
            {sanitized(config.name), is_local ? "each cluster has its own" : "Walrus does not have it"});
      }
      continue;
    }
    const bool acts = known->effect == admin::KnownConfig::Effect::kActs;
    if (!is_set && !(acts && differs_from_ours(described, *known, *config.value, our_defaults))) continue;
    const bool is_text = config.value->size() <= limits::kKiB && *config.value == sanitized(*config.value);
    if (auto value = is_text ? admin::check_value(*known, *config.value) : fail(ErrorCode::kInvalidArgument)) {
      copied.configs[config.name] = *std::move(value);
    } else {
      copied.omitted.push_back({config.name, "Walrus does not accept its value"});
    }
  }
  return copied;
}

std::vector<std::string_view> keep_at_least(const metadata::TopicConfigs& source, metadata::TopicConfigs& copy,
                                            const admin::TopicDefaults& defaults) {
  const metadata::TopicOptions there = admin::options_from(source, defaults);
  const metadata::TopicOptions here = admin::options_from(copy, defaults);
  const bool compacted = there.compacted && here.compacted;
  const std::uint64_t ms = admin::longer_retention(there.retention_ms, here.retention_ms);
  const std::uint64_t bytes = admin::longer_retention(there.retention_bytes, here.retention_bytes);
  if (compacted != here.compacted || ms != here.retention_ms || bytes != here.retention_bytes) {
    const std::string compacting_policy = ms == 0 && bytes == 0 ? "compact" : "compact,delete";
    copy["cleanup.policy"] = compacted ? compacting_policy : "delete";
    copy["retention.ms"] = retention_text(ms);
    copy["retention.bytes"] = retention_text(bytes);
  }
  std::vector<std::string_view> keeping_more;
  if (compacted != there.compacted) keeping_more.emplace_back("cleanup.policy");
  if (ms != there.retention_ms) keeping_more.emplace_back("retention.ms");
  if (bytes != there.retention_bytes) keeping_more.emplace_back("retention.bytes");
  return keeping_more;
}

}  // namespace walrus::mirror
