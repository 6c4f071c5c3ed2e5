// Decides which member of a group is to have which partitions. Pure and deterministic.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace walrus::consumer_groups {

struct TopicPartition {
  PartitionId topic;  ///< metadata::TopicInfo::id
  std::uint32_t index = 0;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};
using TopicPartitions = std::vector<TopicPartition>;  ///< ascending, each once

struct SubscribedTopic {
  PartitionId id;
  std::uint32_t partitions = 0;
  std::vector<std::size_t> subscribers = {};  ///< indexes of members, ascending; not empty
};
using Assignments = std::vector<TopicPartitions>;  ///< by index of the member

inline constexpr std::string_view kUniformAssignor = "uniform";
inline constexpr std::string_view kRangeAssignor = "range";
inline constexpr std::string_view kShareAssignor = "simple";

/// Each partition gets one subscriber. If all subscribe to the same topics, their counts differ by at most one, and as
/// few partitions as possible change their member.
Assignments assign_uniformly(std::span<const SubscribedTopic> topics, const Assignments& before);

/// The subscribers of each topic get consecutive partitions. Topics with the same subscribers and the same number of
/// partitions are divided alike, so that a member can join them.
Assignments assign_ranges(std::span<const SubscribedTopic> topics, std::size_t members);

/// Each partition gets a subscriber, and each subscriber a partition of each of its topics. Members keep their
/// partitions as far as the balance allows.
Assignments assign_shared(std::span<const SubscribedTopic> topics, const Assignments& before);

}  // namespace walrus::consumer_groups
