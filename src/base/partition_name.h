// The names of partitions, and the shard that each belongs to. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace walrus {

/// Partition 0 has the name of its topic; partition 3 of `logs` is `logs#3`.
std::string partition_name(std::string_view topic, std::uint32_t index);

struct PartitionName {
  std::string_view topic;
  std::uint32_t index = 0;
};
/// The reverse of partition_name(). Nothing for a name that only a partition 0 can have.
std::optional<PartitionName> split_partition_name(std::string_view name);

/// The partitions of a topic go round the shards, beginning at one that the topic's name decides. So no shard has two
/// more than another. Any other name, such as a group's, is placed as a partition 0.
std::uint32_t shard_of_name(std::string_view name, std::uint32_t shards);

}  // namespace walrus
