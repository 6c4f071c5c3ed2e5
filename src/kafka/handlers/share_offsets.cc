// DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets (share.h).
#include <memory>
#include <utility>
#include <vector>

#include "broker/partition_reader.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/groups.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/positioned_groups.h"
#include "kafka/handlers/share.h"
#include "kafka/share_queues.h"
#include "metadata/await_barrier.h"
#include "metadata/state/consumer_groups/group_configs.h"

namespace walrus::kafka {
namespace {

using consumer_groups::Coordinator;
using consumer_groups::GroupError;
using metadata::Operation;
using DescribedShareGroup = DescribeShareGroupOffsetsResponse::Group;

/// What the coordinator knows of a share group, with a view that has all acknowledgements so far.
struct ShareGroupState {
  KafkaError error = KafkaError::kNone;
  bool exists = false;
  bool has_members = false;
  metadata::ViewPtr view = {};

  KafkaError error_unless_empty() const {
    if (error != KafkaError::kNone) return error;
    return !exists ? KafkaError::kGroupIdNotFound : has_members ? KafkaError::kNonEmptyGroup : KafkaError::kNone;
  }
};

io::Flow<ShareGroupState> find_share_group(const Context& context, std::string_view group) {
  const auto look = [](GroupError error, const consumer_groups::Membership* members, const metadata::ViewPtr&) {
    const bool exists = members != nullptr && members->type() == metadata::GroupType::kShare;
    return ShareGroupState{.error = code_of(error), .exists = exists, .has_members = exists && members->size() > 0};
  };
  ShareGroupState state = co_await inspect_group<ShareGroupState>(context, group, look);
  if (!co_await metadata::await_barrier(context.metadata)) state.error = KafkaError::kCoordinatorNotAvailable;
  state.view = context.metadata.view();
  co_return state;
}

/// Adds the topics and partitions that the request is about.
void outline_offsets(const Caller& caller, const metadata::View& view,
                     const DescribeShareGroupOffsetsRequest::Group& request, DescribedShareGroup& to) {
  if (!request.topics) {
    for (const metadata::PartitionPtr& partition : share_partitions(view, request.name)) {
      const metadata::TopicInfo& topic = *partition->topic;
      if (!caller.may(Operation::kDescribe, metadata::Resource::kTopic, topic.name)) continue;
      if (to.topics.empty() || to.topics.back().name != topic.name) {
        to.topics.push_back({topic.name, topic_uuid(view, topic)});
      }
      to.topics.back().partitions.push_back({.index = static_cast<std::int32_t>(partition->index)});
    }
    return;
  }
  for (const auto& topic : *request.topics) {
    const FoundTopic found = find_topic(caller, Operation::kDescribe, view, topic.name);
    to.topics.push_back({std::string(topic.name), found.topic ? topic_uuid(view, *found.topic) : Uuid()});
    const KafkaError error = found.error == KafkaError::kTopicAuthorizationFailed ? found.error : KafkaError::kNone;
    for (const std::int32_t index : topic.partitions) {
      to.topics.back().partitions.push_back({.index = index, .error = error});
    }
  }
}

io::Flow<> fill_offset(const Context& context, const metadata::View& view, const std::string& group,
                       const std::string& topic, DescribeShareGroupOffsetsResponse::Partition& part) {
  const auto partition = part.error == KafkaError::kNone ? find_partition(view, topic, part.index) : nullptr;
  const metadata::GroupInfo* const queue = partition ? metadata::find_queue(view, *partition, group) : nullptr;
  if (queue == nullptr) co_return;
  part.offset = static_cast<std::int64_t>(queue->offset.value());
  part.leader_epoch = leader_epoch(*partition);
  const auto end = co_await context.reader.find_end(partition->name);
  if (end) part.lag = static_cast<std::int64_t>(metadata::lag_of(*queue, partition->start(), end->offset));
}

io::Flow<> describe_share_group(const Context& context, const Caller& caller,
                                const DescribeShareGroupOffsetsRequest::Group& request, DescribedShareGroup& group) {
  group.error = group_error(caller, Operation::kDescribe, group.name);
  if (group.error != KafkaError::kNone) co_return;
  const ShareGroupState state = co_await find_share_group(context, group.name);
  group.error = state.error;
  if (state.error != KafkaError::kNone) co_return;
  outline_offsets(caller, *state.view, request, group);
  co_await for_each_partition(context, caller, group, group, Concurrency::kChanges,
                              [&](const std::string& topic, const auto&, auto& part) {
                                return fill_offset(context, *state.view, group.name, topic, part);
                              });
}

io::Flow<> move_queue(const Context& context, const Caller& caller, std::string_view group,
                      metadata::PartitionPtr partition, std::int64_t offset,
                      AlterShareGroupOffsetsResponse::Partition& part) {
  if (part.error != KafkaError::kNone) co_return;
  const Offset start(static_cast<std::uint64_t>(offset));
  const auto user = caller.user ? std::make_shared<const Principal>(caller.user->principal()) : nullptr;
  cursors::GroupCall call{.verb = cursors::verbs::Share{start, user}, .group = std::string(group)};
  const auto opened = co_await await_queue(context, partition->name, call);
  if (!opened) co_return refuse(part, opened.error());
  call.verb = cursors::verbs::Seek{start};
  const auto moved = co_await await_queue(context, partition->name, call);
  if (!moved) refuse(part, moved.error());
}

/// The group starts anew in the topic, also in partitions that were added since it first subscribed.
io::Flow<KafkaError> forget_subscription(const Context& context, const std::string& group, PartitionId topic) {
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*context.metadata.view(), group);
  if (!known || !known->subscribes_to(topic)) co_return KafkaError::kNone;
  const auto plan = [topic](const consumer_groups::Membership&, consumer_groups::ChangeWriter::Change& change) {
    change.set_if_empty(true);
    change.add_forgotten_topics(topic.value());
    return GroupError::kNone;
  };
  co_return code_of(co_await ask_coordinator<GroupError>(context, group, &Coordinator::change, plan));
}

io::Flow<> forget_topic(const Context& context, const Caller& caller, const std::string& group,
                        DeleteShareGroupOffsetsResponse::Topic& part) {
  const metadata::ViewPtr view = context.metadata.view();
  const FoundTopic found = find_topic(caller, Operation::kRead, *view, part.name);
  if (!found.topic) co_return refuse(part, found.error, found.message);
  std::vector<metadata::PartitionPtr> partitions;
  for (std::uint32_t index = 0; index < found.topic->partitions; ++index) {
    metadata::PartitionPtr partition = view->find_partition(*found.topic, index);
    if (has_share_queue(*view, *partition, group)) partitions.push_back(std::move(partition));
  }
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*view, group);
  if (partitions.empty() && !(known && known->subscribes_to(found.topic->id))) {
    co_return refuse(part, KafkaError::kUnknownTopicOrPartition, "the group has no offsets there");
  }
  part.id = topic_uuid(*view, *found.topic);
  part.error = co_await forget_in_partitions(context, group, partitions);
  if (part.error == KafkaError::kNone) part.error = co_await forget_subscription(context, group, found.topic->id);
}

io::Flow<> alter_offsets(const Context& context, const Caller& caller, const AlterShareGroupOffsetsRequest& request,
                         AlterShareGroupOffsetsResponse& response) {
  response.error = group_error(caller, Operation::kRead, request.group);
  if (response.error == KafkaError::kNone && !valid_share_group(request.group)) {
    response.error = KafkaError::kInvalidGroupId;
  }
  if (response.error != KafkaError::kNone) co_return;
  response.error =
      code_of(co_await ask_coordinator<GroupError>(context, request.group, &Coordinator::ensure_empty_share_group));
  if (response.error != KafkaError::kNone) co_return;
  const metadata::ViewPtr view = context.metadata.view();
  for (const auto& topic : request.topics) {
    const FoundTopic found = find_topic(caller, Operation::kRead, *view, topic.name);
    response.topics.push_back({std::string(topic.name), found.topic ? topic_uuid(*view, *found.topic) : Uuid()});
    for (const auto& [index, offset] : topic.partitions) {
      const FoundPartition partition = found.partition(*view, index);
      response.topics.back().partitions.push_back(
          {index, partition && offset < 0 ? KafkaError::kOffsetOutOfRange : partition.error});
    }
  }
  const auto move = [&](std::string_view topic, const auto& partition_request, auto& part) {
    const auto& [index, offset] = partition_request;
    return move_queue(context, caller, request.group, find_partition(*view, topic, index), offset, part);
  };
  if (!co_await for_each_partition<OnDisconnect::kFinish>(context, caller, request, response, Concurrency::kChanges,
                                                          move)) {
    response.error = KafkaError::kRequestTimedOut;
  }
}

io::Flow<> delete_offsets(const Context& context, const Caller& caller, const DeleteShareGroupOffsetsRequest& request,
                          DeleteShareGroupOffsetsResponse& response) {
  response.error = named_group_error(caller, Operation::kDelete, request.group);
  if (response.error != KafkaError::kNone) co_return;
  const std::string group(request.group);
  response.error = (co_await find_share_group(context, group)).error_unless_empty();
  if (response.error != KafkaError::kNone) co_return;
  for (const auto& topic : request.topics) response.topics.push_back({.name = std::string(topic.name)});
  const auto forget = [&](std::size_t i) { return forget_topic(context, caller, group, response.topics[i]); };
  if (!co_await for_each_change(context, caller, request.topics.size(), Concurrency::kScans, forget)) {
    response.error = KafkaError::kRequestTimedOut;
  }
}

}  // namespace

io::Flow<> handle_describe_share_offsets(const Context& context, const Caller& caller,
                                         const DescribeShareGroupOffsetsRequest& request, Responder responder) {
  DescribeShareGroupOffsetsResponse response;
  for (const auto& group : request.groups) response.groups.push_back({.name = std::string(group.name)});
  const auto describe = [&](std::size_t i) {
    return describe_share_group(context, caller, request.groups[i], response.groups[i]);
  };
  if (co_await for_each_item(context, caller, request.groups.size(), Concurrency::kScans, describe)) {
    responder.send(response);
  }
}

io::Flow<> handle_alter_share_offsets(const Context& context, const Caller& caller,
                                      const AlterShareGroupOffsetsRequest& request, Responder responder) {
  AlterShareGroupOffsetsResponse response;
  co_await alter_offsets(context, caller, request, response);
  audit_topics(context, caller, "alter offsets of share group " + std::string(request.group), response);
  responder.send(response);
}

io::Flow<> handle_delete_share_offsets(const Context& context, const Caller& caller,
                                       const DeleteShareGroupOffsetsRequest& request, Responder responder) {
  DeleteShareGroupOffsetsResponse response;
  co_await delete_offsets(context, caller, request, response);
  audit_topics(context, caller, "delete offsets of share group " + std::string(request.group), response);
  responder.send(response);
}

io::Flow<KafkaError> delete_share_queues(const Context& context, const std::string& group) {
  const ShareGroupState state = co_await find_share_group(context, group);
  if (!state.exists) co_return state.error;
  if (const KafkaError error = state.error_unless_empty(); error != KafkaError::kNone) co_return error;
  co_return co_await forget_in_partitions(context, group, share_partitions(*state.view, group));
}

}  // namespace walrus::kafka
