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

/// Encodes all of `options`: applying the result to the options of a new topic gives `options` again. Options of
/// metadata level 2 are written only when they are set, so that the state of a cluster of level 1 keeps its bytes.
TopicSettings to_settings(const TopicOptions& options);

/// kInvalidArgument when the list is too large, or not ordered by name.
Result<TopicConfigs> read_configs(const ConfigList& list);
void write_configs(const TopicConfigs& configs, ConfigList& list);

/// Computed from the topic's configs and options. It never fails, because earlier versions stored any text as a value.
EffectiveConfigs parse_configs(const TopicInfo& topic);

}  // namespace walrus::metadata
