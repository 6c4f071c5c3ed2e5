#include "base/partition_name.h"

#include <charconv>
#include <system_error>

#include "base/limits.h"
#include "base/name_hash.h"

namespace walrus {

std::string partition_name(std::string_view topic, std::uint32_t index) {
  std::string name(topic);
  if (index > 0) name.append(1, '#').append(std::to_string(index));
  return name;
}

std::optional<PartitionName> split_partition_name(std::string_view name) {
  const auto mark = name.rfind('#');
  if (mark == std::string_view::npos || mark == 0) return std::nullopt;
  const std::string_view digits = name.substr(mark + 1);
  std::uint32_t partition = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), partition);
  const bool is_number = error == std::errc() && end == digits.data() + digits.size() && !digits.starts_with('0');
  if (!is_number || partition >= limits::kMaxPartitions) return std::nullopt;
  return PartitionName{.topic = name.substr(0, mark), .index = partition};
}

/// Leaders go round the nodes, too. With as many nodes as shards, each node would lead on one shard alone. So a later
/// round begins one shard further on, whenever three nodes have completed their pattern, and again when that shift has
/// gone round.
std::uint32_t shard_of_name(std::string_view name, std::uint32_t shards) {
  const PartitionName parts = split_partition_name(name).value_or(PartitionName{.topic = name});
  const std::uint32_t pattern = shards % 3 == 0 ? shards : 3 * shards;
  const std::uint32_t shift = parts.index / pattern + parts.index / pattern / shards;
  return static_cast<std::uint32_t>((name_hash(parts.topic) % shards + parts.index + shift) % shards);
}

}  // namespace walrus
