// Builds one response for a request about many topics or partitions, each handled separately. Loop thread only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kafka/api.h"
#include "kafka/handlers/items.h"
#include "kafka/partitions.h"
#include "kafka/responder.h"
#include "kafka_protocol/errors.h"
#include "kafka_protocol/topic.h"

namespace walrus::kafka {

/// Sets the error, and the message if it has one, in a part of a response (a topic, a partition, a group…).
void refuse(auto& response_part, KafkaError error, std::string message) {
  response_part.error = error;
  if constexpr (requires { response_part.message; }) {
    constexpr std::size_t kMaxMessageBytes = 2'048;  // it may quote the request
    message.resize(std::min(message.size(), kMaxMessageBytes));
    if (!message.empty()) response_part.message = std::move(message);
  }
}

void refuse(auto& response_part, const Error& error) {
  refuse(response_part, change_error(error.code), error.message());
}

/// On a denial, sets the error in `response` and returns false.
bool may_use_cluster(const Caller& caller, metadata::Operation operation, auto& response) {
  const Status allowed = caller.check(operation, metadata::Resource::kCluster);
  if (!allowed) refuse(response, allowed.error());
  return allowed.has_value();
}

/// Rejects every part whose name occurs more than once, as Kafka does: the request is ambiguous.
void refuse_repeated(auto& response_parts) {
  const auto key_of = [](const auto& part) {
    std::pair<std::string_view, int> key(part.name, 0);
    if constexpr (requires { part.type; }) key.second = static_cast<std::uint8_t>(part.type);
    return key;
  };
  std::map<std::pair<std::string_view, int>, std::size_t> times;
  for (const auto& response_part : response_parts) ++times[key_of(response_part)];
  for (auto& response_part : response_parts) {
    if (times[key_of(response_part)] > 1) {
      refuse(response_part, KafkaError::kInvalidRequest, "the request names it more than once");
    }
  }
}

/// A response with the topics and partitions of the request, in their order.
template <class Response, class Request>
Response outline_response(const Request& request) {
  Response response;
  for (const auto& topic : request.topics) {
    auto& topic_response = response.topics.emplace_back();
    topic_response.name = topic.name;
    topic_response.id = topic.id;
    topic_response.partitions.reserve(topic.partitions.size());
    for (const auto& partition : topic.partitions) topic_response.partitions.emplace_back().index = index_of(partition);
  }
  return response;
}

/// Calls `visit(found topic, partition request, partition response[, topic request])` for each partition. `by_id`: the
/// request names topics by id. REQUIRES: the response was made by outline_response().
template <class Request, class Response>
void each_partition(const Caller& caller, metadata::Operation operation, const metadata::View& view, bool by_id,
                    const Request& request, Response& response, auto visit) {
  for (std::size_t topic = 0; topic < request.topics.size(); ++topic) {
    const auto& topic_request = request.topics[topic];
    const FoundTopic found =
        find_topic(caller, operation, view, topic_request.name, by_id ? std::optional(topic_request.id) : std::nullopt);
    for (std::size_t i = 0; i < topic_request.partitions.size(); ++i) {
      auto& partition_response = response.topics[topic].partitions[i];
      if constexpr (requires { visit(found, topic_request.partitions[i], partition_response, topic_request); }) {
        visit(found, topic_request.partitions[i], partition_response, topic_request);
      } else {
        visit(found, topic_request.partitions[i], partition_response);
      }
    }
  }
}

}  // namespace walrus::kafka
