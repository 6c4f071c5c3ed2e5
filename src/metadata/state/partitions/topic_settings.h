// TopicOptions and Kafka's topic configs in the form of commands and snapshots, and the values of those configs. Pure;
// any thread.
#pragma once

#include <memory>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// Overwrites `options` with those that `settings` has. kInvalidArgument for a value that is not possible.
Status apply_settings(const TopicSettings& settings, TopicOptions& options);

void write_fsync(const SyncPolicy& policy, TopicSettings& settings);

/// All of `options`: apply_settings() makes the same options of them, from those of a new topic. Options of level 2 are
/// named only when they are set, so that the state of a cluster of level 1 keeps its bytes.
TopicSettings to_settings(const TopicOptions& options);

/// kInvalidArgument when it is too long, or not in order.
Result<TopicConfigs> read_configs(const ConfigList& list);
void write_configs(const TopicConfigs& configs, ConfigList& list);

/// The value that Kafka's clients have set for the topic; empty when they have not.
std::string_view config_of(const TopicInfo& topic, std::string_view name);
/// The same as a number; `otherwise` when it is not set, or no number.
std::int64_t number_config(const TopicInfo& topic, std::string_view name, std::int64_t otherwise);
/// `min.insync.replicas`: the minimum replicas that have a record before it is acknowledged; 1 by default.
std::uint32_t min_insync_replicas(const TopicInfo& topic);

}  // namespace walrus::metadata
