// Topics, their options and their partitions, and the deleted partitions of which nodes may still have files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "metadata/state/draft.h"

namespace walrus::metadata {

/// The limit depends on the metadata level: older programs have a lower limit, and all nodes must refuse the same
/// commands.
std::size_t max_cluster_partitions(const View& view);

Status create_topic(Draft& draft, Version index, const CreateTopic& command);
Status set_partitions(Draft& draft, Version index, const SetPartitions& command);
Status set_topic_options(Draft& draft, Version index, const SetTopicOptions& command);
/// Makes the topic's first `count` partitions point to `topic`, its new version.
void replace_topic(Draft& draft, const TopicPtr& topic, std::uint32_t count);
/// The topic as set_topic_options() would leave it, but for its version.
Result<TopicInfo> after_topic_options(TopicInfo topic, const SetTopicOptions& command);
Status delete_topic(Draft& draft, Version index, const DeleteTopic& command);
Status confirm_deletions(Draft& draft, const ConfirmDeletions& command);
/// The node's disk is gone permanently: the cluster no longer waits until it has deleted files.
void forget_deletions_of(Draft& draft, NodeId node);

/// Writes the partition without its segments and cursors.
void write_partition_head(const PartitionInfo& from, Snapshot::Topic& to);
void write_deleted_partitions(const Draft& draft, Snapshot& to);
Status restore_topics(Draft& draft, const Snapshot& from);
/// What is wrong with the partition as a part of its topic; empty when nothing is.
std::string broken_topic(const Draft& draft, const PartitionInfo& partition);

}  // namespace walrus::metadata
