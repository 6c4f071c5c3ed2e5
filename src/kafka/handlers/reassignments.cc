#include "kafka/handlers/reassignments.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/replicas.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partition_states.h"
#include "kafka/partitions.h"
#include "kafka/reassignment_progress.h"
#include "kafka/replica_assignments.h"
#include "metadata/await_barrier.h"

namespace walrus::kafka {
namespace {

/// One partition of an AlterPartitionReassignments request.
struct Reassignment {
  const AlterPartitionReassignmentsRequest::Partition& request;
  AlterPartitionReassignmentsResponse::Partition& response;
};

/// The indexes at which a topic occurs in a request, which may name it more than once.
using TopicPositions = std::vector<std::size_t>;

std::vector<TopicPositions> positions_by_topic(const AlterPartitionReassignmentsRequest& request) {
  std::map<std::string_view, TopicPositions> by_name;
  for (std::size_t i = 0; i < request.topics.size(); ++i) by_name[request.topics[i].name].push_back(i);
  std::vector<TopicPositions> topics;
  topics.reserve(by_name.size());
  for (auto& [name, positions] : by_name) topics.push_back(std::move(positions));
  return topics;
}

void refuse_remaining(std::span<const Reassignment> reassignments, KafkaError error, const std::string& message) {
  for (const Reassignment& each : reassignments) {
    if (each.response.error == KafkaError::kNone) refuse(each.response, error, message);
  }
}

/// Makes the same checks as Kafka, in the same order. Sets the error in the response.
void check_reassignment(const metadata::View& view, const metadata::PartitionPtr& partition, std::size_t shown,
                        bool may_change_count, const Reassignment& reassignment) {
  const auto& nodes = reassignment.request.nodes;
  if (!partition) {
    refuse(reassignment.response, KafkaError::kUnknownTopicOrPartition, "there is no such topic or partition");
  } else if (!nodes && !find_reassignment(view, *partition)) {
    refuse(reassignment.response, KafkaError::kNoReassignmentInProgress, "no reassignment is in progress");
  } else if (!nodes) {
    refuse(reassignment.response, KafkaError::kInvalidReplicaAssignment,
           "the earlier number of replicas is not kept, so the change cannot be cancelled: reassign to that number");
  } else if (const Status valid = check_assigned_nodes(view, *nodes); !valid) {
    refuse(reassignment.response, KafkaError::kInvalidReplicaAssignment, valid.error().detail);
  } else if (!may_change_count && nodes->size() != shown) {
    refuse(reassignment.response, KafkaError::kInvalidReplicationFactor,
           fmt::format("the request would change the replicas from {} to {}, and does not allow that", shown,
                       nodes->size()));
  }
}

/// For a request that keeps the number of replicas. While a change to that number is still in progress, the request
/// counts as a retry.
void refuse_moves(const Context& context, const metadata::View& view, const metadata::TopicInfo& topic,
                  std::span<const Reassignment> reassignments) {
  context.partition_states.follow(view);
  for (const Reassignment& each : reassignments) {
    if (each.response.error != KafkaError::kNone) continue;
    const metadata::PartitionPtr partition = find_partition(view, topic.name, each.request.index);
    const std::vector<std::int32_t> present = context.partition_states.of(view, partition).replicas;
    if (std::ranges::is_permutation(present, *each.request.nodes) || find_reassignment(view, *partition)) continue;
    refuse(each.response, KafkaError::kInvalidReplicaAssignment,
           "the partition has this number of replicas already, and Walrus chooses their nodes itself: to empty a node, "
           "run walrus-cli node drain");
  }
}

/// Whether the request validly gives each partition of the topic `count` replicas.
bool covers_topic(const metadata::TopicInfo& topic, std::span<const Reassignment> reassignments, std::size_t count) {
  std::set<std::int32_t> partitions;
  for (const Reassignment& each : reassignments) {
    if (each.response.error != KafkaError::kNone || each.request.nodes->size() != count) return false;
    partitions.insert(each.request.index);
  }
  return partitions.size() == topic.partitions;
}

io::Flow<> reassign_topic(const Context& context, const Caller& caller, std::string_view name, bool may_change_count,
                          std::vector<Reassignment> reassignments) {
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::TopicPtr topic = find_topic(*view, name);
  const std::size_t shown = topic ? shown_replicas(context.options, *view, *topic) : 0;
  std::optional<std::size_t> new_count;
  for (const Reassignment& each : reassignments) {
    check_reassignment(*view, find_partition(*view, name, each.request.index), shown, may_change_count, each);
    const bool valid = each.response.error == KafkaError::kNone;
    if (valid && each.request.nodes->size() != shown) new_count = each.request.nodes->size();
  }
  if (!topic) co_return;
  if (!new_count) co_return refuse_moves(context, *view, *topic, reassignments);
  if (!covers_topic(*topic, reassignments, *new_count)) {
    co_return refuse_remaining(reassignments, KafkaError::kInvalidReplicaAssignment,
                               fmt::format("a topic has one number of replicas: give each of its {} partitions a valid "
                                           "list of the same length, in one request",
                                           topic->partitions));
  }
  const admin::Call call = admin_call(context, caller, fmt::format("set replicas of topic {} to {}", name, *new_count));
  const Status set = co_await admin::set_replicas(call, topic->id, static_cast<std::uint32_t>(*new_count));
  if (!set) refuse_remaining(reassignments, change_error(set.error().code), set.error().message());
}

/// Sets the error for the whole response and for each of its partitions, as Kafka does.
void refuse_reassignments(AlterPartitionReassignmentsResponse& response, const Error& error) {
  refuse(response, error);
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) refuse(partition, error);
  }
}

/// The partitions that the request asks about and that exist, grouped by topic.
std::vector<metadata::PartitionPtr> partitions_to_list(const metadata::View& view,
                                                       const ListPartitionReassignmentsRequest& request) {
  std::vector<metadata::PartitionPtr> partitions;
  if (!request.topics) {
    each_topic(view, [&](const metadata::TopicPtr& topic) {
      for (std::uint32_t i = 0; i < topic->partitions; ++i) partitions.push_back(view.find_partition(*topic, i));
    });
    return partitions;
  }
  for (const auto& topic : *request.topics) {
    for (const std::int32_t index : topic.partitions) {
      if (auto partition = find_partition(view, topic.name, index)) partitions.push_back(std::move(partition));
    }
  }
  return partitions;
}

}  // namespace

io::Flow<> handle_alter_reassignments(const Context& context, const Caller& caller,
                                      const AlterPartitionReassignmentsRequest& request, Responder responder) {
  auto response = outline_response<AlterPartitionReassignmentsResponse>(request);
  const auto current =
      co_await admin::current_view(admin_call(context, caller, "reassign partitions"), access::Action::kAlterCluster);
  if (!current) {
    refuse_reassignments(response, current.error());
    co_return responder.send(response);
  }
  response.may_change_count = request.may_change_count;
  const std::vector<TopicPositions> topics = positions_by_topic(request);
  const auto reassign = [&](std::size_t topic) {
    std::vector<Reassignment> reassignments;
    for (const std::size_t position : topics[topic]) {
      const auto& partitions = request.topics[position].partitions;
      for (std::size_t i = 0; i < partitions.size(); ++i) {
        reassignments.push_back({partitions[i], response.topics[position].partitions[i]});
      }
    }
    return reassign_topic(context, caller, request.topics[topics[topic].front()].name, request.may_change_count,
                          std::move(reassignments));
  };
  if (co_await for_each_change(context, caller, topics.size(), Concurrency::kChanges, reassign)) {
    responder.send(response);
  }
}

io::Flow<> handle_list_reassignments(const Context& context, const Caller& caller,
                                     const ListPartitionReassignmentsRequest& request, Responder responder) {
  ListPartitionReassignmentsResponse response;
  if (!may_use_cluster(caller, metadata::Operation::kDescribe, response)) {
    if (!request.topics) co_return responder.send(response);
    for (const auto& topic : *request.topics) {
      response.topics.push_back({.name = std::string(topic.name)});
      for (const std::int32_t index : topic.partitions) response.topics.back().partitions.push_back({index});
    }
    co_return responder.send(response);
  }
  // A node that lags must not report a change as complete because it has not heard of it. Without a majority it answers
  // from its own view, as for Metadata: kafka-topics --describe sends this request, and is needed most during an
  // outage.
  if (context.metadata.in_contact()) (void)co_await metadata::await_barrier(context.metadata);
  const metadata::ViewPtr view = context.metadata.view();
  const std::vector<metadata::PartitionPtr> partitions = partitions_to_list(*view, request);
  const auto list = [&](std::size_t i) {
    auto progress = find_reassignment(*view, *partitions[i]);
    if (!progress) return;
    const std::string& topic = partitions[i]->topic->name;
    if (response.topics.empty() || response.topics.back().name != topic) response.topics.push_back({.name = topic});
    response.topics.back().partitions.push_back(*std::move(progress));
  };
  if (co_await for_each_item(context, caller, partitions.size(), Concurrency::kLookups, list)) responder.send(response);
}

}  // namespace walrus::kafka
