#include "metadata/state/partitions/cluster_defaults.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/partitions/topic_settings.h"
#include "metadata/state/partitions/topic_table.h"

namespace walrus::metadata {
namespace {

/// The topic's options, with `defaults` for the configs that it does not set.
TopicOptions options_with(const TopicInfo& topic, const TopicConfigs& defaults) {
  TopicOptions options = topic.options;
  const auto policy = topic.configs.find("cleanup.policy");
  const bool deletes = policy != topic.configs.end() ? policy->second.contains("delete") : !options.compacted;
  for (const auto& [name, value] : defaults) {
    if (topic.configs.contains(name)) continue;
    if (name == "retention.ms" && deletes) options.retention_ms = limit_in(value);
    if (name == "retention.bytes" && deletes) options.retention_bytes = limit_in(value);
    if (name == "message.timestamp.type") options.log_append_time = value == "LogAppendTime";
    // A topic of the text protocol has the protocol's limit as a value of its own.
    if (name == "max.message.bytes" && options.max_message_bytes != 0) {
      options.max_message_bytes = static_cast<std::uint32_t>(limit_in(value));
    }
  }
  return options;
}

/// Writes the options that `defaults` would change into the topic's configs.
void keep_options(TopicInfo& topic, const TopicConfigs& defaults) {
  const TopicOptions changed = options_with(topic, defaults);
  if (changed == topic.options) return;
  const TopicConfigs otherwise = configs_of_options(changed);
  for (const auto& [name, value] : configs_of_options(topic.options)) {
    if (value != otherwise.at(name)) topic.configs.emplace(name, value);
  }
}

TopicConfigsPtr shared_unless_empty(TopicConfigs configs) {
  return configs.empty() ? nullptr : std::make_shared<const TopicConfigs>(std::move(configs));
}

/// A SetClusterDefaults, as it is applied to each topic.
struct DefaultsChange {
  TopicConfigs before;
  TopicConfigs after;
  TopicConfigs replaced = {};    ///< the node's values of the options that get a cluster-wide default now
  TopicConfigs reinstated = {};  ///< and of those that lose it

  static Result<DefaultsChange> of(const SetClusterDefaults& command) {
    WALRUS_ASSIGN(TopicConfigs after, read_configs(command.configs()));
    WALRUS_ASSIGN(TopicConfigs before, read_configs(command.expected()));
    TopicOptions node_options;
    WALRUS_TRY(apply_settings(command.node_defaults(), node_options));
    DefaultsChange change{.before = std::move(before), .after = std::move(after)};
    for (const auto& [name, value] : configs_of_options(node_options)) {
      if (change.after.contains(name) && !change.before.contains(name)) change.replaced.emplace(name, value);
      if (change.before.contains(name) && !change.after.contains(name)) change.reinstated.emplace(name, value);
    }
    return change;
  }

  void apply(TopicInfo& topic, const TopicConfigsPtr& defaults) const {
    if (!topic.at_creation) {
      keep_options(topic, replaced);
      topic.options = options_with(topic, reinstated);
    }
    inherit_defaults(topic, defaults);
  }
};

/// A retention without a config may be the default of an earlier start of the node. Today's default must not shorten it
/// when a tool replaces all configs.
void keep_longer_retention(const TopicInfo& old, TopicOptions& at_creation) {
  const TopicConfigs set = with_defaults(old.configs, old.inherited);
  const auto keep = [&](const char* name, std::uint64_t TopicOptions::* limit) {
    if (set.contains(name) || old.effective.compact_only || at_creation.*limit == 0) return;
    if (old.options.*limit == 0 || old.options.*limit > at_creation.*limit) at_creation.*limit = old.options.*limit;
  };
  keep("retention.ms", &TopicOptions::retention_ms);
  keep("retention.bytes", &TopicOptions::retention_bytes);
}

std::vector<TopicPtr> all_topics(const View& view) {
  std::vector<TopicPtr> topics;
  for (const auto& [name, partition] : view.partitions()) {
    if (partition->index == 0) topics.push_back(partition->topic);
  }
  return topics;
}

}  // namespace

void inherit_defaults(TopicInfo& topic, const TopicConfigsPtr& defaults) {
  topic.inherited = topic.mirror.empty() ? defaults : nullptr;
  if (topic.at_creation) return resolve_settings(topic);
  if (topic.inherited) topic.options = options_with(topic, *topic.inherited);
  topic.effective = parse_configs(topic);
}

void inherit_keeping_options(TopicInfo& topic, const TopicConfigsPtr& defaults) {
  if (topic.at_creation) {
    topic.inherited = topic.mirror.empty() ? defaults : nullptr;
    return resolve_keeping_options(topic);
  }
  if (defaults && topic.mirror.empty()) keep_options(topic, *defaults);
  inherit_defaults(topic, defaults);
}

Result<TopicInfo> after_cluster_defaults(TopicInfo topic, const SetClusterDefaults& command) {
  WALRUS_ASSIGN(const DefaultsChange change, DefaultsChange::of(command));
  if (topic.mirror.empty()) change.apply(topic, shared_unless_empty(change.after));
  return topic;
}

Status migrate_topic_settings(Draft& draft, const MigrateTopicSettings& command) {
  TopicOptions node_defaults;
  WALRUS_TRY(apply_settings(command.node_defaults(), node_defaults));
  for (const TopicPtr& old : all_topics(draft)) {
    if (old->at_creation) continue;
    const auto topic = std::make_shared<TopicInfo>(with_chosen_settings(*old, node_defaults));
    if (draft.has(Feature::kKeptRetention)) keep_longer_retention(*old, *topic->at_creation);
    replace_topic(draft, topic, old->partitions);
  }
  return {};
}

Status set_cluster_defaults(Draft& draft, Version index, const SetClusterDefaults& command) {
  WALRUS_ASSIGN(const DefaultsChange change, DefaultsChange::of(command));
  const TopicConfigs present = with_defaults({}, draft.cluster_defaults());
  if (change.after == present) return {};
  if (change.before != present) return fail(ErrorCode::kConflict, "the cluster-wide defaults were changed meanwhile");
  draft.set_cluster_defaults(shared_unless_empty(change.after));
  for (const TopicPtr& old : all_topics(draft)) {
    if (!old->mirror.empty()) continue;
    const auto topic = std::make_shared<TopicInfo>(*old);
    change.apply(*topic, draft.cluster_defaults());
    if (topic->options != old->options || topic->effective != old->effective || topic->configs != old->configs) {
      topic->options_version = index;
    }
    replace_topic(draft, topic, topic->partitions);
  }
  return {};
}

void write_cluster_defaults(const View& view, Snapshot& to) {
  if (view.cluster_defaults()) write_configs(*view.cluster_defaults(), *to.mutable_cluster_defaults());
}

Status restore_cluster_defaults(Draft& draft, const Snapshot& from) {
  Result<TopicConfigs> defaults = read_configs(from.cluster_defaults());
  if (!defaults) return fail(ErrorCode::kCorrupt, "snapshot: invalid cluster-wide defaults");
  draft.set_cluster_defaults(shared_unless_empty(*std::move(defaults)));
  return {};
}

}  // namespace walrus::metadata
