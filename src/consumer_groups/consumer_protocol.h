// The subscriptions and assignments that classic consumers exchange as opaque bytes (Kafka's ConsumerProtocol). Safe
// with any bytes. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace walrus::consumer_groups {

inline constexpr std::string_view kConsumerProtocolType = "consumer";

using PartitionsByTopic = std::map<std::string, std::vector<std::uint32_t>, std::less<>>;

struct ClassicSubscription {
  std::uint16_t version = 0;
  std::vector<std::string> topics = {};  ///< ascending, each once
  PartitionsByTopic owned = {};
  std::optional<std::string> rack = {};
  bool is_complete = false;  ///< otherwise only the version and the topics could be read
};

struct ClassicAssignment {
  PartitionsByTopic partitions = {};
  bool has_user_data = false;
};

/// Nothing for malformed bytes.
std::optional<ClassicSubscription> parse_subscription(std::string_view bytes);
/// Nothing for malformed bytes. Zero bytes are an empty assignment.
std::optional<ClassicAssignment> parse_assignment(std::string_view bytes);
/// `version`: of the member's subscription.
std::string encode_assignment(const PartitionsByTopic& partitions, std::uint16_t version);

}  // namespace walrus::consumer_groups
