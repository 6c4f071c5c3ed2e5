// How nearly every message groups its partitions: by topic, which has a name or, in later versions, an id.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "kafka_protocol/errors.h"

namespace walrus::kafka {

template <class Name, class Partition, std::int16_t kByIdSince>
struct MessageTopic {
  Name name = {};
  std::vector<Partition> partitions = {};
  Uuid id = {};
  void fields(auto& wire) {
    if (wire.version() >= kByIdSince) {
      wire(id);
    } else {
      wire(name);
    }
    wire(partitions);
  }
};

template <class Partition, std::int16_t kByIdSince = INT16_MAX>
using RequestTopic = MessageTopic<std::string_view, Partition, kByIdSince>;
template <class Partition, std::int16_t kByIdSince = INT16_MAX>
using ResponseTopic = MessageTopic<std::string, Partition, kByIdSince>;

/// A partition of a response that tells only its outcome.
struct PartitionError {
  std::int32_t index = 0;
  KafkaError error = KafkaError::kNone;

  void fields(auto& wire) { wire(index, error); }
};

/// A partition of a response that tells its outcome, and explains an error in words.
struct PartitionErrorWithMessage {
  std::int32_t index = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};

  void fields(auto& wire) { wire(index, error, message); }
};

/// A partition of a request is its index, or has one.
inline std::int32_t index_of(std::int32_t partition) { return partition; }
std::int32_t index_of(const auto& partition) { return partition.index; }

}  // namespace walrus::kafka
