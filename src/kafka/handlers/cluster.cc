#include "kafka/handlers/cluster.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition_reader.h"
#include "kafka/brokers.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partitions.h"
#include "metadata/state/nodes/health.h"

namespace walrus::kafka {
namespace {

using metadata::Operation;
using metadata::Resource;

constexpr std::string_view kMetadataTopic = "__cluster_metadata";

DescribeQuorumResponse described_quorum(const metadata::View& view, const Quorum& quorum) {
  DescribeQuorumResponse response;
  DescribeQuorumResponse::Partition group{.leader = broker_id(quorum.leader),
                                          .leader_epoch = static_cast<std::int32_t>(quorum.term),
                                          .high_watermark = static_cast<std::int64_t>(quorum.commit_index)};
  for (const auto& [id, node] : view.nodes()) {
    if (!node.member) continue;
    DescribeQuorumResponse::Replica replica{.id = broker_id(id), .directory = node.disk_id};
    if (const auto known = quorum.last_index.find(id); known != quorum.last_index.end()) {
      replica.end = static_cast<std::int64_t>(known->second);
    }
    (node.voter ? group.voters : group.observers).push_back(replica);
    if (!node.voter) continue;
    const MetadataResponse::Node peer = broker_at(id, node.peer_address);
    response.nodes.push_back(
        {.id = peer.id, .listeners = {{"RAFT", peer.host, static_cast<std::uint16_t>(peer.port)}}});
  }
  response.topics.push_back({.name = std::string(kMetadataTopic), .partitions = {std::move(group)}});
  return response;
}

std::map<std::string_view, std::set<std::int32_t>> named_or_all(
    const metadata::View& view, const std::optional<std::vector<TopicPartitions>>& named) {
  std::map<std::string_view, std::set<std::int32_t>> topics;
  if (named) {
    for (const TopicPartitions& topic : *named) {
      topics[topic.name].insert(topic.partitions.begin(), topic.partitions.end());
    }
    return topics;
  }
  each_topic(view, [&](const metadata::TopicPtr& topic) {
    std::set<std::int32_t>& partitions = topics[topic->name];
    for (std::int32_t index = 0; std::cmp_less(index, topic->partitions); ++index) partitions.insert(index);
  });
  return topics;
}

KafkaError election_error(const metadata::View& view, const metadata::PartitionPtr& partition, std::int8_t type) {
  if (!partition) return KafkaError::kUnknownTopicOrPartition;
  if (metadata::is_available(view, *partition)) return KafkaError::kElectionNotNeeded;
  return type == ElectLeadersRequest::kPreferred ? KafkaError::kPreferredLeaderNotAvailable
                                                 : KafkaError::kEligibleLeadersNotAvailable;
}

}  // namespace

void handle_describe_cluster(const Context& context, const Caller& caller, const DescribeClusterRequest& request,
                             Responder responder) {
  DescribeClusterResponse response;
  if (request.endpoint_type != DescribeClusterRequest::kBrokers) {
    const bool known = request.endpoint_type == DescribeClusterRequest::kControllers;
    refuse(response, known ? KafkaError::kMismatchedEndpointType : KafkaError::kUnsupportedEndpointType,
           "every node is a broker; there is no port for controllers");
    return responder.send(response);
  }
  const metadata::ViewPtr view = context.metadata.view();
  response.cluster_id = view->cluster_id().hex();
  response.controller = broker_id(context.self);
  for (const NodeId node : std::views::keys(view->nodes())) {
    const bool fenced = node != context.self && !view->is_up(node);
    const auto broker = find_broker(context, caller, *view, node);
    if (broker && (!fenced || request.wants_fenced)) response.nodes.push_back({.node = *broker, .fenced = fenced});
  }
  if (request.wants_operations) {
    const bool sees = caller.may(Operation::kDescribe, Resource::kCluster);
    response.operations = sees ? caller.allowed_operations(Resource::kCluster) : 0;
  }
  responder.send(response);
}

io::Flow<> handle_describe_quorum(const Context& context, const Caller& caller, const DescribeQuorumRequest& request,
                                  Responder responder) {
  DescribeQuorumResponse response;
  if (!may_use_cluster(caller, Operation::kDescribe, response)) co_return responder.send(response);
  const bool of_metadata = request.topics.size() == 1 && request.topics[0].name == kMetadataTopic &&
                           request.topics[0].partitions.size() == 1 && request.topics[0].partitions[0].index == 0;
  if (!of_metadata) {
    response = outline_response<DescribeQuorumResponse>(request);
    for (auto& topic : response.topics) {
      for (auto& partition : topic.partitions) partition.error = KafkaError::kUnknownTopicOrPartition;
    }
    co_return responder.send(response);
  }
  const Result<Quorum> quorum = co_await io::completion<Result<Quorum>>(context.query_quorum);
  if (quorum) co_return responder.send(described_quorum(*context.metadata.view(), *quorum));
  responder.send(DescribeQuorumResponse{.error = KafkaError::kRequestTimedOut, .message = quorum.error().message()});
}

io::Flow<> handle_describe_log_dirs(const Context& context, const Caller& caller, const DescribeLogDirsRequest& request,
                                    Responder responder) {
  DescribeLogDirsResponse response;
  if (!may_use_cluster(caller, Operation::kDescribe, response)) co_return responder.send(response);
  const metadata::ViewPtr view = context.metadata.view();
  const DiskSpace space = context.disk_space();
  auto& directory = response.directories.emplace_back(
      DescribeLogDirsResponse::Directory{.path = context.options.directory,
                                         .total_bytes = space.total_bytes,
                                         .usable_bytes = space.free_bytes,
                                         .cordoned = view->is_up(context.self) && !view->stays(context.self)});
  struct LocalPartition {
    std::string name;
    std::size_t topic;  // in the response
    std::size_t partition;
  };
  std::vector<LocalPartition> local;
  for (const auto& [name, partitions] : named_or_all(*view, request.topics)) {
    DescribeLogDirsResponse::Topic topic{.name = std::string(name)};
    for (const std::int32_t index : partitions) {
      const metadata::PartitionPtr partition = find_partition(*view, name, index);
      const auto is_here = [&](const metadata::SegmentInfo& segment) { return segment.has_replica(context.self); };
      if (!partition || std::ranges::none_of(partition->segments.local(), is_here)) continue;
      local.push_back({partition->name, directory.topics.size(), topic.partitions.size()});
      topic.partitions.push_back({.index = index});
    }
    if (!topic.partitions.empty()) directory.topics.push_back(std::move(topic));
  }
  const auto measure = [&](std::size_t i) {
    return io::then(context.reader.measure(local[i].name), [&, i](std::uint64_t bytes) {
      directory.topics[local[i].topic].partitions[local[i].partition].bytes = static_cast<std::int64_t>(bytes);
    });
  };
  if (co_await for_each_item(context, caller, local.size(), Concurrency::kChanges, measure)) responder.send(response);
}

void handle_elect_leaders(const Context& context, const Caller& caller, const ElectLeadersRequest& request,
                          Responder responder) {
  ElectLeadersResponse response;
  const bool known_type =
      request.type == ElectLeadersRequest::kPreferred || request.type == ElectLeadersRequest::kUnclean;
  if (may_use_cluster(caller, Operation::kAlter, response) && !known_type) response.error = KafkaError::kInvalidRequest;
  if (response.error != KafkaError::kNone && !request.topics) return responder.send(response);
  const metadata::ViewPtr view = context.metadata.view();
  for (const auto& [name, partitions] : named_or_all(*view, request.topics)) {
    auto& topic = response.topics.emplace_back(ElectLeadersResponse::Topic{.name = std::string(name)});
    for (const std::int32_t index : partitions) {
      KafkaError error = response.error;
      if (error == KafkaError::kNone) error = election_error(*view, find_partition(*view, name, index), request.type);
      if (request.topics || error != KafkaError::kElectionNotNeeded) topic.partitions.push_back({index, error});
    }
  }
  responder.send(response);
}

}  // namespace walrus::kafka
