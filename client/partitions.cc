#include "walrus/client/partitions.h"

#include <algorithm>
#include <charconv>

#include "protocol/key_partition.h"

namespace walrus::client {

std::uint32_t partition_of_key(std::string_view key, std::uint32_t partitions) {
  return protocol::partition_of_key(key, partitions);
}

std::string partition_name(std::string_view topic, std::uint32_t partition) {
  return partition == 0 ? std::string(topic) : std::string(topic) + "#" + std::to_string(partition);
}

std::uint32_t partitions_in(std::string_view json) {
  constexpr std::string_view kField = "\"partitions\":";
  // Takes the last match. A topic name that contains this text does not match, since its quotes are escaped.
  const auto at = json.rfind(kField);
  std::uint32_t partitions = 1;
  if (at != json.npos) std::from_chars(json.data() + at + kField.size(), json.data() + json.size(), partitions);
  return std::max(partitions, 1U);
}

Partitioner::Partitioner(std::string_view topic, std::uint32_t partitions) {
  for (std::uint32_t partition = 0; partition < std::max(partitions, 1U); ++partition) {
    names_.push_back(partition_name(topic, partition));
  }
}

const std::string& Partitioner::next(std::optional<std::string_view> key, std::size_t record_bytes) {
  if (key) return names_[partition_of_key(*key, static_cast<std::uint32_t>(names_.size()))];
  if (bytes_ >= kStickyBytes) {
    sticky_ = (sticky_ + 1) % names_.size();
    bytes_ = 0;
  }
  bytes_ += record_bytes;
  return names_[sticky_];
}

}  // namespace walrus::client
