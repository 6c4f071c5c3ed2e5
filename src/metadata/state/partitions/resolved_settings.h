// The one rule for the value of a topic's setting (docs/internals/adr/0082): what was chosen for the topic, else the
// cluster-wide default, else the default of the node that has created the topic, else the built-in default. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/state/partitions/topics.h"

namespace walrus::metadata {

// The settings that Kafka does not have.
inline constexpr std::string_view kFsyncConfig = "walrus.fsync";
inline constexpr std::string_view kWriteRateConfig = "walrus.max.bytes.per.second";
inline constexpr std::string_view kRetentionRecordsConfig = "walrus.retention.records";
inline constexpr std::string_view kSegmentRecordsConfig = "walrus.segment.records";
constexpr bool is_walrus_config(std::string_view name) { return name.starts_with("walrus."); }
/// The value of kFsyncConfig that stands for the policy of each node.
inline constexpr std::string_view kNodeFsync = "default";

/// The configs for those of a node's defaults that are set.
TopicConfigs configs_of_defaults(const TopicOptions& defaults);
/// The configs ask for a sync of each record in Kafka's way.
bool asks_for_flushes(const TopicConfigs& configs);

/// Computes `options`, `segment_entries` and `effective`. REQUIRES: the topic has `at_creation`.
void resolve_settings(TopicInfo& topic);
/// As resolve_settings(), but `options` and `segment_entries` keep their values: where one would change, its present
/// value becomes the topic's own.
void resolve_keeping_options(TopicInfo& topic);

/// A topic of an earlier level, with the same values in today's form. A value that equals the one in `node_defaults` is
/// taken for a default. A topic that has `at_creation` stays as it is.
TopicInfo with_chosen_settings(TopicInfo topic, const TopicOptions& node_defaults);

}  // namespace walrus::metadata
