// Finds the topics and partitions of Kafka requests, as far as the caller may use them. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kafka/api.h"
#include "kafka_protocol/errors.h"
#include "kafka_protocol/topic_names.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// A partition that the caller may perform `operation` on, or an error. An unauthorized caller gets the same error
/// whether or not the topic exists.
struct FoundPartition {
  metadata::PartitionPtr info;
  KafkaError error = KafkaError::kNone;
  explicit operator bool() const { return info != nullptr; }
  const metadata::PartitionInfo* operator->() const { return info.get(); }
  const metadata::PartitionInfo& operator*() const { return *info; }
};
FoundPartition find_partition(const Caller& caller, metadata::Operation operation, const metadata::View& view,
                              std::string_view topic, std::int32_t partition);

/// The topic of a request after the ACL check, or an error.
struct FoundTopic {
  metadata::TopicPtr topic;
  KafkaError error = KafkaError::kNone;
  std::string message = {};

  FoundPartition partition(const metadata::View& view, std::int32_t index) const;
};
/// If `id` is given, `name` is ignored.
FoundTopic find_topic(const Caller& caller, metadata::Operation operation, const metadata::View& view,
                      std::string_view name, std::optional<Uuid> id = {});

/// The topic's replication factor as clients see it: at most the number of nodes, unless placeholders make up the rest.
std::uint32_t shown_replicas(const Options& options, const metadata::View& view, const metadata::TopicInfo& topic);

/// Kafka's leader epoch: it rises with each segment.
std::int32_t leader_epoch(const metadata::PartitionInfo& partition);
/// Checks the client's current leader epoch. Since any node serves any partition, an older epoch is an error only if a
/// truncation has followed it: the client has to validate its position.
KafkaError epoch_error(const metadata::PartitionInfo& partition, std::int32_t known);

}  // namespace walrus::kafka
