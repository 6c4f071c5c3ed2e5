#include "tests/sim/workloads/routing_client.h"

#include <fmt/core.h>

#include <chrono>
#include <utility>
#include <vector>

#include "kafka_protocol/groups.h"
#include "kafka_protocol/metadata.h"

namespace walrus::sim {
namespace {

constexpr auto kClientRequestTimeout = std::chrono::seconds(30);
constexpr auto kClientBackoff = std::chrono::milliseconds(100);

bool has_moved(KafkaError error) {
  using enum KafkaError;
  return error == kNotLeaderOrFollower || error == kLeaderNotAvailable || error == kUnknownTopicOrPartition ||
         error == kNotCoordinator || error == kCoordinatorNotAvailable;
}

}  // namespace

RoutingClient::RoutingClient(SimCluster& cluster, const std::string& id, Target target)
    : cluster_(cluster), client_(cluster), target_(std::move(target)), next_node_(cluster.world().random().below(64)) {
  client_.set_id(id);
}

KafkaRequest RoutingClient::lookup_request() {
  const auto take = [this](KafkaError error, std::int32_t node) {
    if (error == KafkaError::kNone) route_ = NodeId(static_cast<std::uint64_t>(node));
    return error;
  };
  if (target_.kind != Target::Kind::kPartition) {
    const kafka::FindCoordinatorRequest request{target_.name, static_cast<std::int8_t>(target_.kind)};
    return kafka_request<kafka::FindCoordinatorResponse>(
        10, 3, request, [take](const auto& response) { return take(response.only.error, response.only.node); });
  }
  kafka::MetadataRequest request;
  request.topics.emplace().push_back({.name = target_.name});
  return kafka_request<kafka::MetadataResponse>(3, 9, request, [this, take](const auto& response) {
    if (response.topics.at(0).error != KafkaError::kNone) return response.topics.at(0).error;
    const auto& partition = response.topics.at(0).partitions.at(static_cast<std::size_t>(target_.partition));
    return take(partition.error, partition.leader);
  });
}

io::Flow<KafkaError> RoutingClient::ask(NodeId node, KafkaRequest request) {
  if (!cluster_.is_up(node)) co_return KafkaError::kRequestTimedOut;
  used_last_ = node;
  client_.use(node);
  request.timeout = kClientRequestTimeout;
  last_attempt_ = fmt::format("API {} at node {}", request.key, node);
  const KafkaError error = co_await client_.attempt(std::move(request));
  last_attempt_ += fmt::format(" got error {}", std::to_underlying(error));
  co_return error;
}

io::Flow<KafkaError> RoutingClient::call(KafkaRequest request) {
  for (;; co_await io::delay(cluster_.world().environment(), kClientBackoff)) {
    if (route_ == NodeId()) {
      const std::vector<NodeId> nodes = cluster_.ids();
      const NodeId node = client_.is_connected(used_last_) ? used_last_ : nodes[next_node_++ % nodes.size()];
      co_await ask(node, lookup_request());
      if (route_ == NodeId()) continue;
    }
    const KafkaError error = co_await ask(route_, request);
    if (has_moved(error) || !client_.is_connected(route_)) route_ = NodeId();
    if (!may_retry(error)) co_return error;
  }
}

}  // namespace walrus::sim
