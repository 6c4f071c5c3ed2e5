// Checks and describes the settings of a topic (known_configs.h). A value that promises something Walrus does not do is
// rejected with the reason. Values stored by earlier versions are shown and kept unchecked. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "admin/known_configs.h"
#include "admin/topic_defaults.h"
#include "base/result.h"
#include "metadata/state/view.h"

namespace walrus::admin {

/// kRefused when a majority of `replicas` is fewer than `min.insync.replicas`.
Status check_min_insync(std::uint64_t min_insync, std::uint32_t replicas);

/// The configs in canonical form. kInvalidArgument or kRefused with the name of a config and the reason, but not for a
/// value that the topic has `already`.
Result<metadata::TopicConfigs> checked_configs(metadata::TopicConfigs configs, std::uint32_t replicas,
                                               const metadata::TopicConfigs& already = {}, bool has_bucket = false);

/// The options that `configs` select; those without a config get the node's defaults.
metadata::TopicOptions options_from(const metadata::TopicConfigs& configs, const TopicDefaults& defaults);

/// The settings that were chosen for the topic. `defaults` matter only until it is migrated.
metadata::TopicConfigs configs_of(const metadata::TopicInfo& topic, const TopicDefaults& defaults);
/// `defaults`, with the values that they had when the topic was created.
TopicDefaults defaults_of(const metadata::TopicInfo& topic, TopicDefaults defaults);

struct TopicConfig {
  std::string name;
  std::string value;
  bool is_default = false;
  bool is_cluster_wide = false;  ///< the value is a cluster-wide default
  ConfigType type = ConfigType::kUnknown;
  ConfigHelp help = {};         ///< empty for a name that only an earlier version has accepted
  bool is_of_creation = false;  ///< the value was a setting of the node that has created the topic

  std::string_view source() const {
    if (is_cluster_wide) return "cluster";
    return !is_default ? "topic" : is_of_creation ? "creation" : "default";
  }
};
/// The effective configs of a topic with the overrides `set`: all that Kafka knows, and others that are set, by name.
std::vector<TopicConfig> all_configs(const metadata::View& view, const metadata::TopicConfigs& set,
                                     std::uint32_t replicas, const TopicDefaults& defaults,
                                     const metadata::TopicConfigsPtr& inherited = nullptr);
std::vector<TopicConfig> all_configs(const metadata::View& view, const metadata::TopicInfo& topic,
                                     const TopicDefaults& defaults);

/// The size limit of a Kafka client's batch.
std::size_t max_message_bytes(const metadata::TopicOptions& options);

}  // namespace walrus::admin
