// DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets (share.h).
#include <memory>
#include <utility>
#include <vector>

#include "broker/partition_reader.h"
#include "kafka/handlers/groups.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/share.h"
#include "kafka/share_queues.h"
#include "metadata/state/consumer_groups/group_configs.h"

namespace walrus::kafka {
namespace {

using consumer_groups::Coordinator;
using consumer_groups::GroupError;
using metadata::Operation;
using DescribedShareGroup = DescribeShareGroupOffsetsResponse::Group;
using QueueVerb = cursors::GroupCall::Verb;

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

void find_share_group(const Context& context, const std::string& group,
                      std::move_only_function<void(const ShareGroupState&)> done) {
  auto catch_up = io::on_loop(context.loop, [&context, done = std::move(done)](ShareGroupState state) mutable {
    context.metadata.barrier(
        [&context, state = std::move(state), done = std::move(done)](const Status& status) mutable {
          if (!status) state.error = KafkaError::kCoordinatorNotAvailable;
          state.view = context.metadata.view();
          done(state);
        });
  });
  inspect_group(context, group,
                [catch_up = std::move(catch_up)](GroupError error, const consumer_groups::Membership* members,
                                                 const auto&) mutable {
                  const bool exists = members != nullptr && members->type() == metadata::GroupType::kShare;
                  catch_up(ShareGroupState{
                      .error = code_of(error), .exists = exists, .has_members = exists && members->size() > 0});
                });
}

/// `done` gets the error of any partition.
void forget_queues(const Context& context, const Caller& caller, const std::string& group,
                   const std::vector<metadata::PartitionPtr>& partitions, std::function<void(KafkaError)> done) {
  const auto error = std::make_shared<KafkaError>(KafkaError::kNone);
  const auto forget = [&context, group, partitions, error](std::size_t i, Steps& steps) {
    call_queue(context, partitions[i]->name, {.verb = QueueVerb::kForget, .group = group},
               [error, end = steps.call()](const auto& result) {
                 if (!result && result.error().code != ErrorCode::kTopicNotFound) {
                   *error = KafkaError::kCoordinatorNotAvailable;
                 }
                 end();
               });
  };
  Steps::run(context.loop, caller.connection, partitions.size(), Concurrency::kChanges, forget,
             [error, done = std::move(done)] { done(*error); });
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

void fill_offsets(const Context& context, const Caller& caller, const metadata::ViewPtr& view,
                  DescribedShareGroup& group, io::Task done) {
  std::vector<std::pair<metadata::PartitionPtr, DescribeShareGroupOffsetsResponse::Partition*>> queues;
  for (auto& topic : group.topics) {
    for (auto& part : topic.partitions) {
      const auto partition = part.error == KafkaError::kNone ? find_partition(*view, topic.name, part.index) : nullptr;
      if (partition && metadata::find_queue(*view, *partition, group.name) != nullptr) {
        queues.emplace_back(partition, &part);
      }
    }
  }
  const auto fill = [&context, &group, view, queues](std::size_t i, Steps& steps) {
    const auto& [partition, part] = queues[i];
    const metadata::GroupInfo& state = *metadata::find_queue(*view, *partition, group.name);
    part->offset = static_cast<std::int64_t>(state.offset.value());
    part->leader_epoch = leader_epoch(*partition);
    context.reader.find_end(partition->name,
                            [&state, part, start = partition->start(), end = steps.call()](const auto& found) {
                              if (found) {
                                part->lag = static_cast<std::int64_t>(metadata::lag_of(state, start, found->offset));
                              }
                              end();
                            });
  };
  Steps::run(context.loop, caller.connection, queues.size(), Concurrency::kChanges, fill, std::move(done));
}

void move_queue(const Context& context, const std::string& partition, cursors::GroupCall call,
                AlterShareGroupOffsetsResponse::Partition& part, Steps& steps) {
  const auto finish = [&part, end = steps.call()](const Result<cursors::GroupResponse>& result) {
    if (!result) refuse(part, result.error());
    end();
  };
  call.verb = QueueVerb::kShare;
  call_queue(context, partition, call, [&context, partition, call, finish](const auto& opened) mutable {
    if (!opened) return finish(opened);
    call.verb = QueueVerb::kSeek;
    call_queue(context, partition, call, finish);
  });
}

void move_queues(const Context& context, const Caller& caller, const AlterShareGroupOffsetsRequest& request,
                 Responder responder) {
  struct Move {
    std::size_t topic, index;  // in the response
    std::string partition;
    Offset offset;
  };
  const metadata::ViewPtr view = context.metadata.view();
  AlterShareGroupOffsetsResponse outline;
  std::vector<Move> moves;
  for (const auto& topic : request.topics) {
    const FoundTopic found = find_topic(caller, Operation::kRead, *view, topic.name);
    outline.topics.push_back({std::string(topic.name), found.topic ? topic_uuid(*view, *found.topic) : Uuid()});
    auto& parts = outline.topics.back().partitions;
    for (const auto& [index, offset] : topic.partitions) {
      const FoundPartition partition = found.partition(*view, index);
      parts.push_back({index, partition && offset < 0 ? KafkaError::kOffsetOutOfRange : partition.error});
      if (parts.back().error != KafkaError::kNone) continue;
      moves.push_back(
          {outline.topics.size() - 1, parts.size() - 1, partition->name, Offset(static_cast<std::uint64_t>(offset))});
    }
  }
  respond_in_steps(
      context, caller, std::move(outline), std::move(responder), moves.size(), Concurrency::kChanges,
      [&context, moves, group = std::string(request.group)](const Caller& requester, auto& response, std::size_t i,
                                                            Steps& steps) {
        const Move& move = moves[i];
        const auto user = requester.user ? std::make_shared<const Principal>(requester.user->principal()) : nullptr;
        move_queue(context, move.partition, {.group = group, .offset = move.offset, .queue = {.user = user}},
                   response.topics[move.topic].partitions[move.index], steps);
      });
}

/// The group starts anew in the topic, also in partitions that were added since it first subscribed.
void forget_subscription(const Context& context, const std::string& group, PartitionId topic,
                         std::function<void(KafkaError)> done) {
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*context.metadata.view(), group);
  if (!known || !known->subscribes_to(topic)) return done(KafkaError::kNone);
  const auto plan = [topic](const consumer_groups::Membership&, consumer_groups::ChangeWriter::Change& change) {
    change.set_if_empty(true);
    change.add_forgotten_topics(topic.value());
    return GroupError::kNone;
  };
  auto respond = [done = std::move(done)](GroupError error) { done(code_of(error)); };
  call_coordinator(context, group, &Coordinator::change, std::move(respond), plan);
}

void forget_topic(const Context& context, const Caller& caller, const std::string& group,
                  DeleteShareGroupOffsetsResponse::Topic& part, Steps& steps) {
  const metadata::ViewPtr view = context.metadata.view();
  const FoundTopic found = find_topic(caller, Operation::kRead, *view, part.name);
  if (!found.topic) return refuse(part, found.error, found.message);
  std::vector<metadata::PartitionPtr> partitions;
  for (std::uint32_t index = 0; index < found.topic->partitions; ++index) {
    metadata::PartitionPtr partition = view->find_partition(*found.topic, index);
    if (has_share_queue(*view, *partition, group)) partitions.push_back(std::move(partition));
  }
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*view, group);
  if (partitions.empty() && !(known && known->subscribes_to(found.topic->id))) {
    return refuse(part, KafkaError::kUnknownTopicOrPartition, "the group has no offsets there");
  }
  part.id = topic_uuid(*view, *found.topic);
  const auto finish = [&part, end = steps.call()](KafkaError error) {
    part.error = error;
    end();
  };
  forget_queues(context, caller, group, partitions,
                [&context, group, topic = found.topic->id, finish](KafkaError error) {
                  if (error == KafkaError::kNone) return forget_subscription(context, group, topic, finish);
                  finish(error);
                });
}

}  // namespace

void handle_describe_share_offsets(const Context& context, const Caller& caller,
                                   Owned<DescribeShareGroupOffsetsRequest> request, Responder responder) {
  DescribeShareGroupOffsetsResponse outline;
  for (const auto& group : request->groups) outline.groups.push_back({.name = std::string(group.name)});
  auto describe = [&context, request](const Caller& requester, auto& response, std::size_t i, Steps& steps) {
    DescribedShareGroup& group = response.groups[i];
    group.error = group_error(requester, Operation::kDescribe, group.name);
    if (group.error != KafkaError::kNone) return;
    find_share_group(
        context, group.name,
        [&context, &requester, &group, &asked = request->groups[i], end = steps.call()](const ShareGroupState& state) {
          group.error = state.error;
          if (state.error != KafkaError::kNone) return end();
          outline_offsets(requester, *state.view, asked, group);
          fill_offsets(context, requester, state.view, group, end);
        });
  };
  respond_in_steps(context, caller, std::move(outline), std::move(responder), request->groups.size(),
                   Concurrency::kScans, describe);
}

void handle_alter_share_offsets(const Context& context, const Caller& caller,
                                Owned<AlterShareGroupOffsetsRequest> request, Responder responder) {
  KafkaError refused = group_error(caller, Operation::kRead, request->group);
  if (refused == KafkaError::kNone && !valid_share_group(request->group)) refused = KafkaError::kInvalidGroupId;
  if (refused != KafkaError::kNone) return responder.send(AlterShareGroupOffsetsResponse{.error = refused});
  auto done = [&context, caller, request, responder = std::move(responder)](GroupError error) mutable {
    if (error != GroupError::kNone) {
      return responder.send(AlterShareGroupOffsetsResponse{.error = code_of(error)});
    }
    move_queues(context, caller, *request, std::move(responder));
  };
  call_coordinator(context, request->group, &Coordinator::ensure_empty_share_group, std::move(done));
}

void handle_delete_share_offsets(const Context& context, const Caller& caller,
                                 Owned<DeleteShareGroupOffsetsRequest> request, Responder responder) {
  if (const KafkaError error = group_error(caller, Operation::kDelete, request->group); error != KafkaError::kNone) {
    return responder.send(DeleteShareGroupOffsetsResponse{.error = error});
  }
  const std::string group(request->group);
  find_share_group(
      context, group,
      [&context, caller, request, group, responder = std::move(responder)](const ShareGroupState& state) mutable {
        DeleteShareGroupOffsetsResponse outline{.error = state.error_unless_empty()};
        if (outline.error != KafkaError::kNone) return responder.send(outline);
        for (const auto& topic : request->topics) outline.topics.push_back({.name = std::string(topic.name)});
        respond_in_steps(context, caller, std::move(outline), std::move(responder), request->topics.size(),
                         Concurrency::kScans,
                         [&context, group](const Caller& requester, auto& response, std::size_t i, Steps& steps) {
                           forget_topic(context, requester, group, response.topics[i], steps);
                         });
      });
}

void delete_share_queues(const Context& context, const Caller& caller, const std::string& group,
                         std::function<void(KafkaError)> done) {
  find_share_group(context, group, [&context, caller, group, done = std::move(done)](const ShareGroupState& state) {
    if (!state.exists) return done(state.error);
    if (const KafkaError error = state.error_unless_empty(); error != KafkaError::kNone) return done(error);
    forget_queues(context, caller, group, share_partitions(*state.view, group), done);
  });
}

}  // namespace walrus::kafka
