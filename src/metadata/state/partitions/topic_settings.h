// TopicOptions and Kafka's topic configs in the form of commands and snapshots, and the values of those configs. Pure;
// any thread.
#pragma once

#include <string_view>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// A topic on which this config is set to false takes no dead letters.
inline constexpr std::string_view kTakesDeadLettersConfig = "errors.deadletterqueue.group.enable";

/// Overwrites `options` with those that `settings` has. kInvalidArgument for a value that is not possible.
Status apply_settings(const TopicSettings& settings, TopicOptions& options);

void write_fsync(const SyncPolicy& policy, TopicSettings& settings);

/// All of `options`: apply_settings() makes the same options of them, from those of a new topic. Options of level 2 are
/// named only when they are set, so that the state of a cluster of level 1 keeps its bytes.
TopicSettings to_settings(const TopicOptions& options);

/// kInvalidArgument when it is too long, or not in order.
Result<TopicConfigs> read_configs(const ConfigList& list);
void write_configs(const TopicConfigs& configs, ConfigList& list);

/// From the topic's configs and options. Earlier versions have stored any text, so it never fails.
EffectiveConfigs parse_configs(const TopicInfo& topic);

}  // namespace walrus::metadata
