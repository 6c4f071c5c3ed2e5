// Topics with several partitions. Each partition has its own name, which every call accepts as its `topic`: partition 0
// has the topic's name, and partition 3 of `logs` is `logs#3`. Records with the same key go to the same partition, the
// one that Kafka's Java client chooses, so that programs of both protocols can share a topic.
//
//   Partitioner logs("logs", 8);
//   producer.send(logs.next(key, value.size()), {.value = value, .key = key});
//
// Pure; a Partitioner is used by one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "walrus/client/result.h"

namespace walrus::client {

/// The partition for a key. `partitions` must be at least 1.
std::uint32_t partition_of_key(std::string_view key, std::uint32_t partitions);

/// The partition's name in requests.
std::string partition_name(std::string_view topic, std::uint32_t partition);

/// How many partitions a topic has, from the reply to STATE or DESCRIBE.
std::uint32_t partitions_in(std::string_view json);

class Partitioner {
 public:
  Partitioner(std::string_view topic, std::uint32_t partitions);

  /// The name of the partition for the next record. Records without a key stay together, so that batches are large, and
  /// go to the next partition after `kStickyBytes`.
  const std::string& next(std::optional<std::string_view> key, std::size_t record_bytes);

  static constexpr std::size_t kStickyBytes = 16 * 1024;

 private:
  std::vector<std::string> names_;
  std::size_t sticky_ = 0;  // the partition of records without a key
  std::size_t bytes_ = 0;   // bytes sent to that partition since the last switch
};

}  // namespace walrus::client
