// The cluster-wide defaults of topic configs, which `kafka-configs --entity-type brokers --entity-default` sets
// (docs/internals/adr/0071). Pure.
//
// While the cluster has a default for a config, every topic that does not set the config has that value. Only a
// mirrored topic is exempt, since it follows its source. A topic from before Feature::kChosenSettings can have an
// option without a config. Such a value is first written into the topic's configs, so that no default replaces it.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

/// Applies `defaults`, which may be null, to the topic's options, and computes its effective configs.
void inherit_defaults(TopicInfo& topic, const TopicConfigsPtr& defaults);
/// As inherit_defaults(), for a topic that is restored or promoted. Its options stay, so that no record is deleted.
void inherit_keeping_options(TopicInfo& topic, const TopicConfigsPtr& defaults);

/// The topic as set_cluster_defaults() would leave it.
Result<TopicInfo> after_cluster_defaults(TopicInfo topic, const SetClusterDefaults& command);
/// Brings all topics into the form of Feature::kChosenSettings.
Status migrate_topic_settings(Draft& draft, const MigrateTopicSettings& command);

/// kConflict if the defaults are not the expected ones.
Status set_cluster_defaults(Draft& draft, Version index, const SetClusterDefaults& command);

void write_cluster_defaults(const View& view, Snapshot& to);
/// REQUIRES: the draft has no topic yet.
Status restore_cluster_defaults(Draft& draft, const Snapshot& from);

}  // namespace walrus::metadata
