// TopicOptions and Kafka's topic configs in the form of commands and snapshots, and the values of those configs. Pure;
// any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/limits.h"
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
Result<TopicConfigs> read_configs(const ConfigList& list, std::size_t max_bytes = limits::kMaxTopicConfigBytes);
void write_configs(const TopicConfigs& configs, ConfigList& list);

/// `configs`, and those of `defaults` that it lacks. `defaults` may be null.
TopicConfigs with_defaults(TopicConfigs configs, const TopicConfigsPtr& defaults);
/// The configs that stand for the options of retention, message size and timestamp type.
TopicConfigs configs_of_options(const TopicOptions& options);
/// The option for a config that is a limit. A negative config means no limit, which options write as 0. So a config of
/// 0 becomes 1, the lowest limit.
std::uint64_t limit_in(std::string_view value);

/// `remote.storage.enable` is true, or is not set while another config of tiering is.
bool asks_for_tiering(const TopicConfigs& configs);

/// Computed from the topic's options, and its own and inherited configs. It never fails, because earlier versions
/// stored any text as a value.
EffectiveConfigs parse_configs(const TopicInfo& topic);

}  // namespace walrus::metadata
