// Lists, creates, changes and deletes topics, for every protocol. Works on any node.
//
// Failure: those of call.h; kInvalidTopicName, kInvalidArgument and kRefused with the reason; kExists, kTopicNotFound;
// kUnsupported while the cluster's metadata has level 1.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/call.h"
#include "admin/topic_change.h"
#include "admin/topic_defaults.h"
#include "io/loop.h"

namespace walrus::admin {

struct TopicPage {
  metadata::ViewPtr view;
  std::vector<metadata::TopicPtr> topics = {};  ///< by name
  bool more = false;
  std::optional<std::size_t> total = {};  ///< nothing unless the client may describe all topics
};
/// At most `max` of the topics that the client may describe, with names after `after`.
io::Flow<Result<TopicPage>> list_topics(Call call, std::string after, std::uint32_t max);

struct NewTopic {
  std::string name;
  std::optional<std::uint32_t> partitions = {};
  std::optional<std::uint32_t> replicas = {};  ///< replicas of each partition, as far as nodes are up
  metadata::TopicConfigs configs = {};
  metadata::TopicConfigs aliased = {};  ///< as in TopicChange
  /// The text protocol or HTTP creates it. It accepts the largest batches, and with one partition and without
  /// `configs` its leader rotates (metadata::TopicInfo).
  bool is_native = false;
  bool if_missing = false;  ///< it is no error if the topic exists
  bool must_match = false;  ///< with `if_missing`: it is an error all the same if that topic has other settings
};

/// Kafka keeps its own state in a topic of this name. Walrus does not, and programs that read it shall not find an
/// empty one.
bool is_internal_to_kafka(std::string_view name);
/// The command that would create the topic now.
Result<metadata::Command> plan_topic(const metadata::View& view, const NewTopic& topic, const TopicDefaults& defaults);
/// A call that only validates gets the topic as it would be, without an id.
io::Flow<Result<metadata::TopicPtr>> create_topic(Call call, NewTopic topic, TopicDefaults defaults);

/// kExists unless the topic has the settings that `wanted` names.
Status check_same(const metadata::View& view, const metadata::TopicInfo& topic, const NewTopic& wanted,
                  const TopicDefaults& defaults);

/// Partitions are added first, and stay if the rest is refused.
io::Flow<Status> alter_topic(Call call, std::string name, TopicChange change, TopicDefaults defaults);

struct TopicDeletion {
  std::string name;
  /// If set, a later topic of the same name is left alone, and it is no error if the topic is gone already.
  std::optional<PartitionId> id = {};
  bool skips_backup = false;
};
/// With a bucket, the topic's writes end at once, and it is deleted when a checkpoint has all its records.
/// kOutcomeUnknown if that takes long; the deletion then follows later.
io::Flow<Status> delete_topic(Call call, TopicDeletion deletion, io::Loop& loop);

struct RecordDeletion {
  std::string partition;
  Offset before;
  /// If unset, only whole sealed segments are deleted. If set, exactly the records before `before` are. Then `before`
  /// must not be past the high watermark (kOffsetOutOfRange), and the topic's cleanup.policy must not be `compact`
  /// alone (kRefused).
  std::optional<Offset> high_watermark = {};
  PartitionId id = {};  ///< a later partition of the same name is left alone; none: any
};
/// Gives the first offset that is left.
io::Flow<Result<Offset>> delete_records(Call call, RecordDeletion deletion);

/// Seals the open segment of a partition with what its remaining replicas have, although records may be lost.
io::Flow<Status> recover_partition(Call call, std::string partition);

}  // namespace walrus::admin
