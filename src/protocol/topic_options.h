// Options of a topic, which a client sets with REGISTER and changes with ALTER. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/sync_policy.h"

namespace walrus::protocol {

/// `fsync=`: a policy of the topic's own, or the node's (`fsync=default`).
struct FsyncChoice {
  std::optional<SyncPolicy> policy;

  friend bool operator==(const FsyncChoice&, const FsyncChoice&) = default;
};

/// Blank-separated `name=value`; an option not given has no value. 0 for a retention_… or max_… removes the bound.
struct TopicOptions {
  std::optional<std::uint32_t> replicas;         ///< 1 to limits::kMaxReplicas; else the node's --replication-factor
  std::optional<std::uint64_t> segment_entries;  ///< records after which a segment is rolled; else the node's setting
  std::optional<FsyncChoice> fsync;
  std::optional<std::uint64_t> retention_ms;
  std::optional<std::uint64_t> retention_bytes;
  std::optional<std::uint64_t> retention_records;
  std::optional<std::uint64_t> max_bytes_per_second;  ///< written through one node; then writers are throttled
  std::optional<std::uint32_t> partitions = {};       ///< 1 to limits::kMaxPartitions; ALTER adds some

  friend bool operator==(const TopicOptions&, const TopicOptions&) = default;
};

/// kInvalidTopicName for a word that is not an option (it may be meant as a part of the name), kInvalidArgument for an
/// option that is not known or an invalid value. It skips Kafka's configs, which have a dot in their name.
Result<TopicOptions> parse_topic_options(std::string_view text);

/// The Kafka configs among the options, unchecked. `name=` has no value: it asks for the default.
std::map<std::string, std::optional<std::string>> parse_topic_configs(std::string_view text);

/// " name=value" for each option that is given, as parse_topic_options() reads it.
std::string to_string(const TopicOptions& options);

}  // namespace walrus::protocol
