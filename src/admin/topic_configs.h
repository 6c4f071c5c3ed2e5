// The settings of a topic in the words of Kafka's clients (`retention.ms`). Some select options of the topic; all are
// kept as they were said and given back, since tools compare them. A value that promises what Walrus does not do is
// refused with the reason. Until there is compaction a compacted topic keeps all records. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::admin {

/// kRefused when a majority of so many replicas is fewer than `min.insync.replicas`.
Status check_min_insync(std::uint64_t min_insync, std::uint32_t replicas);

/// The options that `configs` select for a topic with so many replicas; those without a config get their defaults.
/// kInvalidArgument or kRefused with the name of the config and the reason.
Result<metadata::TopicSettings> settings_from(const metadata::TopicConfigs& configs, std::uint32_t replicas);

/// What was set and still holds: options that were changed otherwise since (ALTER) have their present value.
metadata::TopicConfigs configs_of(const metadata::TopicInfo& topic);

struct TopicConfig {
  std::string name;
  std::string value;
  bool is_default = false;
};
/// All configs that Kafka's tools read, and those that were set beside them, by name.
std::vector<TopicConfig> all_configs(const metadata::View& view, const metadata::TopicInfo& topic);

}  // namespace walrus::admin
