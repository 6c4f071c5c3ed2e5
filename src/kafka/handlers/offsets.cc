// OffsetCommit, TxnOffsetCommit, OffsetFetch and OffsetDelete (groups.h).
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/planted_bug.h"
#include "consumer_groups/coordinator.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/groups.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/positioned_groups.h"
#include "kafka/handlers/transactions.h"
#include "kafka/partitions.h"
#include "metadata/await_barrier.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/inherited_cursors.h"

namespace walrus::kafka {
namespace {

using consumer_groups::ChangeWriter;
using consumer_groups::Coordinator;
using consumer_groups::GroupError;
using metadata::Operation;

/// The offsets of a request by partition id. If a partition occurs twice, the last one wins.
using Positions = std::map<PartitionId, metadata::CommitOffsets::Position>;

ChangeWriter::Change change_with(Positions positions) {
  ChangeWriter::Change change;
  for (auto& [id, position] : positions) *change.add_positions() = std::move(position);
  return change;
}

/// Sets the coordinator's error on each partition that was forwarded to it.
void set_errors(auto& topics, KafkaError error) {
  for (auto& topic : topics) {
    for (PartitionError& partition : topic.partitions) {
      const bool was_forwarded =
          partition.error == KafkaError::kNone || partition.error == KafkaError::kOffsetMetadataTooLarge;
      if (was_forwarded && error != KafkaError::kNone) partition.error = error;
    }
  }
}

KafkaError check_commit(const FoundPartition& found_partition, const auto& partition) {
  if (!found_partition) return found_partition.error;
  const std::size_t metadata_bytes = partition.metadata.value_or("").size();
  return metadata_bytes > metadata::kMaxPositionMetadataBytes ? KafkaError::kOffsetMetadataTooLarge : KafkaError::kNone;
}

OffsetFetchResponse::Partition fetched(const metadata::ConsumerPosition& position, std::int32_t partition) {
  return {.partition = partition,
          .offset = static_cast<std::int64_t>(position.offset.value()),
          .leader_epoch = position.leader_epoch,
          .metadata = position.metadata};
}

/// All offsets of the group that the caller may see.
std::vector<OffsetFetchResponse::Topic> all_offsets(const Caller& caller, const metadata::View& view,
                                                    std::string_view group_name, const metadata::ConsumerGroup& group) {
  std::map<std::string_view, OffsetFetchResponse::Topic> by_name;
  group.positions.each([&](const metadata::ConsumerPosition& position) {
    const metadata::PartitionPtr partition = view.find_partition(position.partition);
    if (partition == nullptr) return;
    by_name[partition->topic->name].partitions.push_back(
        fetched(position, static_cast<std::int32_t>(partition->index)));
  });
  for (const PartitionId id : *group.topics) {
    const metadata::TopicPtr topic = view.find_topic(id);
    if (!topic || by_name.contains(topic->name) || !metadata::inherits_cursors(view, group, *topic)) continue;
    for (std::uint32_t index = 0; index < topic->partitions; ++index) {
      const auto* const cursor = metadata::heritable_cursor(view, *view.find_partition(*topic, index), group_name);
      if (cursor == nullptr) continue;
      by_name[topic->name].partitions.push_back(
          {.partition = static_cast<std::int32_t>(index), .offset = static_cast<std::int64_t>(cursor->offset.value())});
    }
  }
  std::vector<OffsetFetchResponse::Topic> topics;
  for (auto& [name, topic] : by_name) {
    if (!caller.may(Operation::kDescribe, metadata::Resource::kTopic, name)) continue;
    topic.name = name;
    topic.id = topic_uuid(view, *view.find_topic(name));
    topics.push_back(std::move(topic));
  }
  return topics;
}

OffsetFetchResponse::Partition offset_in(const metadata::View& view, std::string_view name,
                                         const metadata::ConsumerGroup* group, const FoundPartition& found_partition,
                                         std::int32_t partition) {
  if (found_partition.error == KafkaError::kUnknownTopicOrPartition) return {.partition = partition};
  if (!found_partition) return {.partition = partition, .error = found_partition.error};
  if (const auto* const position = group != nullptr ? group->positions.find(found_partition->id) : nullptr) {
    return fetched(*position, partition);
  }
  // A service that switches from the text protocol to Kafka's continues from its text group of the same name.
  const metadata::GroupInfo* const same_name = view.groups(*found_partition)->find(name);
  if (same_name == nullptr) return {.partition = partition};
  return {.partition = partition, .offset = static_cast<std::int64_t>(same_name->offset.value())};
}

void fetch_offsets(const Caller& caller, const metadata::View& view, const OffsetFetchRequest::Group& group_request,
                   std::int16_t version, OffsetFetchResponse::Group& group_response) {
  // Version 1 reports the group's error in each partition.
  if (group_response.error != KafkaError::kNone && version > 1) return;
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, group_request.name);
  if (!group_request.topics) {
    if (group != nullptr && group_response.error == KafkaError::kNone) {
      group_response.topics = all_offsets(caller, view, group_request.name, *group);
    }
    return;
  }
  for (const OffsetFetchRequest::Topic& topic : *group_request.topics) {
    const auto id = version >= kOffsetsByIdSince ? std::optional(topic.id) : std::nullopt;
    const FoundTopic found = group_response.error == KafkaError::kNone
                                 ? find_topic(caller, Operation::kDescribe, view, topic.name, id)
                                 : FoundTopic{.topic = nullptr, .error = group_response.error};
    auto& to =
        group_response.topics.emplace_back(OffsetFetchResponse::Topic{.name = std::string(topic.name), .id = topic.id});
    for (const std::int32_t index : topic.partitions) {
      to.partitions.push_back(offset_in(view, group_request.name, group.get(), found.partition(view, index), index));
    }
  }
}

/// A member of a consumer group names itself in OffsetFetch, so that it learns when it is out of date.
GroupError check_fetcher(const consumer_groups::Membership* members, const OffsetFetchRequest::Group& request) {
  const consumer_groups::AssignedGroup* const group = members != nullptr ? members->assigned() : nullptr;
  if (group == nullptr || group->type == metadata::GroupType::kShare) return GroupError::kNone;
  if (request.member.value_or("").empty() && request.member_epoch < 0) return GroupError::kNone;
  const auto member = group->members.find(std::string(request.member.value_or("")));
  if (member == group->members.end()) return GroupError::kUnknownMemberId;
  if (member->second.epoch == request.member_epoch) return GroupError::kNone;
  return member->second.is_classic() ? GroupError::kIllegalGeneration : GroupError::kStaleMemberEpoch;
}

/// The offsets to delete, and the response. Only the coordinator's loop uses it while plan() may run.
struct OffsetDeletion {
  struct Offset {
    PartitionId partition_id;
    std::string topic;
    PartitionError* result;  // in `response`
  };
  OffsetDeleteResponse response;
  std::vector<Offset> offsets = {};

  GroupError plan(const consumer_groups::Membership& members, ChangeWriter::Change& change) {
    if (members.type() == metadata::GroupType::kShare) return GroupError::kGroupIdNotFound;
    if (members.size() > 0 && members.protocol_type() != "consumer") return GroupError::kNonEmptyGroup;
    const auto subscribed = members.subscribed_topics();
    Positions positions;
    for (const Offset& offset : offsets) {
      if (!subscribed || subscribed->contains(offset.topic)) {
        offset.result->error = KafkaError::kGroupSubscribedToTopic;
        continue;
      }
      positions[offset.partition_id].set_log(offset.partition_id.value());
      positions[offset.partition_id].set_forget(true);
    }
    change = change_with(std::move(positions));
    return GroupError::kNone;
  }
};

/// What differs between OffsetCommit and TxnOffsetCommit, and between their versions.
struct CommitRules {
  KafkaError refused = KafkaError::kNone;  ///< for all partitions
  bool by_id = false;
  bool knows_group_not_found = false;
  bool knows_abortable = false;
  bool classic_only = false;
  ChangeWriter::Change transaction = {};  ///< the transaction's fields, to be merged into the change

  KafkaError error_for(GroupError error) const {
    const bool is_new_code = error == GroupError::kGroupIdNotFound || error == GroupError::kStaleMemberEpoch;
    if (is_new_code && !knows_group_not_found) return KafkaError::kIllegalGeneration;
    return error == GroupError::kInvalidTxnState && knows_abortable ? KafkaError::kTransactionAbortable
                                                                    : code_of(error);
  }
};

template <class Response>
io::Flow<> commit_offsets(const Context& context, const Caller& caller, const auto& request, CommitRules rules,
                          Responder responder) {
  const metadata::ViewPtr view = context.metadata.view();
  auto response = outline_response<Response>(request);
  Positions positions;
  bool needs_coordinator = false;
  const auto add = [&](const FoundTopic& topic, const auto& partition, PartitionError& result) {
    const FoundPartition found_partition = topic.partition(*view, partition.index);
    result.error = rules.refused != KafkaError::kNone ? rules.refused : check_commit(found_partition, partition);
    needs_coordinator = needs_coordinator || (found_partition && rules.refused == KafkaError::kNone);
    if (result.error != KafkaError::kNone) return;
    metadata::CommitOffsets::Position& position = positions[found_partition->id];
    position.set_log(found_partition->id.value());
    position.set_offset(static_cast<std::uint64_t>(partition.offset));
    position.set_leader_epoch(partition.leader_epoch);
    position.set_metadata(std::string(partition.metadata.value_or("")));
  };
  each_partition(caller, Operation::kRead, *view, rules.by_id, request, response, add);
  if (!needs_coordinator) co_return responder.send(response);
  ChangeWriter::Change change = change_with(std::move(positions));
  change.MergeFrom(rules.transaction);
  const auto commit = [classic_only = rules.classic_only](Coordinator& coordinator, auto&&... arguments) {
    coordinator.commit(std::forward<decltype(arguments)>(arguments)..., classic_only);
  };
  const GroupError error = co_await ask_coordinator<GroupError>(context, request.group, commit,
                                                                member_name(request.member, request.instance),
                                                                request.generation, std::move(change));
  set_errors(response.topics, rules.error_for(error));
  responder.send(response);
}

/// The offset that goes with UNSTABLE_OFFSET_COMMIT. librdkafka uses it despite the error if its assignment has changed
/// since the request. Kafka's -1 then triggers auto.offset.reset. This value, RD_KAFKA_OFFSET_STORED, makes it retry.
constexpr std::int64_t kUnstableOffset = -1000;

/// For `require_stable`: withholds the offsets that an open transaction may replace.
void withhold_unstable(const metadata::View& view, OffsetFetchResponse::Group& response) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, response.name);
  if (!group || group->pending.empty()) return;
  for (OffsetFetchResponse::Topic& topic_response : response.topics) {
    const metadata::TopicPtr topic =
        topic_response.name.empty() ? find_topic(view, topic_response.id) : find_topic(view, topic_response.name);
    for (OffsetFetchResponse::Partition& one : topic_response.partitions) {
      const auto partition = topic ? view.find_partition(*topic, static_cast<std::uint32_t>(one.partition)) : nullptr;
      if (one.error != KafkaError::kNone || !partition || !group->is_pending(partition->id)) continue;
      one = {.partition = one.partition, .offset = kUnstableOffset, .error = KafkaError::kUnstableOffsetCommit};
    }
  }
}

/// Sets `caught_up` to false if this node cannot know the offsets.
io::Flow<> fetch_group_offsets(const Context& context, const Caller& caller,
                               const OffsetFetchRequest::Group& group_request, std::int16_t version, bool stable,
                               OffsetFetchResponse::Group& group_response, bool& caught_up) {
  group_response.name = group_request.name;
  group_response.error = group_error(caller, Operation::kDescribe, group_request.name);
  if (group_response.error != KafkaError::kNone || !caught_up) {
    co_return fetch_offsets(caller, *context.metadata.view(), group_request, version, group_response);
  }
  using Checked = std::pair<GroupError, metadata::ViewPtr>;
  const auto check = [&group_request](GroupError error, const consumer_groups::Membership* members,
                                      const metadata::ViewPtr& view) {
    return Checked(error != GroupError::kNone ? error : check_fetcher(members, group_request), view);
  };
  auto [error, view] = co_await inspect_group<Checked>(context, group_request.name, check, /*confirmed=*/true);
  if (error == GroupError::kNotCoordinator || error == GroupError::kCoordinatorNotAvailable) {
    if (!co_await metadata::await_barrier(context.metadata)) caught_up = false;
    view = context.metadata.view();
  } else {
    group_response.error = code_of(error);
  }
  fetch_offsets(caller, *view, group_request, version, group_response);
  if (stable && !planted(PlantedBug::kPendingOffsetIsStable)) withhold_unstable(*view, group_response);
}

/// Answers the requests for all offsets of groups that have only been positioned. Consumers may have come and gone.
io::Flow<> fetch_positioned(const Context& context, const Caller& caller,
                            std::span<const OffsetFetchRequest::Group> requests,
                            std::span<OffsetFetchResponse::Group> responses) {
  const metadata::ViewPtr view = context.metadata.view();
  std::optional<PositionedGroups> positioned;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    auto& topics = responses[i].topics;
    if (requests[i].topics || responses[i].error != KafkaError::kNone || !topics.empty()) continue;
    const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*view, requests[i].name);
    if (group && (group->type == metadata::GroupType::kShare || !group->pending.empty())) continue;
    if (!positioned) positioned = co_await find_positioned_groups(context.loop, view);
    const auto found = positioned->find(requests[i].name);
    if (found == positioned->end()) continue;
    for (const metadata::PartitionPtr& partition : found->second) {
      const metadata::TopicInfo& topic = *partition->topic;
      if (topics.empty() || topics.back().name != topic.name) {
        if (!caller.may(Operation::kDescribe, metadata::Resource::kTopic, topic.name)) continue;
        topics.push_back({.name = topic.name, .id = topic_uuid(*view, topic)});
      }
      const Offset offset = view->groups(*partition)->get(found->first).offset;
      topics.back().partitions.push_back({.partition = static_cast<std::int32_t>(partition->index),
                                          .offset = static_cast<std::int64_t>(offset.value())});
    }
  }
}

/// The rest of OffsetDelete: the offsets that the group's coordinator does not have. `outcome` is the coordinator's.
io::Flow<KafkaError> delete_positioned(const Context& context, std::string name, const OffsetDeletion& deletion,
                                       KafkaError outcome) {
  const metadata::ViewPtr view = context.metadata.view();
  const bool is_unknown = outcome == KafkaError::kGroupIdNotFound && !metadata::find_consumer_group(*view, name);
  if (outcome != KafkaError::kNone && !is_unknown) co_return outcome;
  PositionedGroups positioned = co_await find_positioned_groups(context.loop, view);
  if (!positioned.contains(name)) co_return outcome;
  std::set<PartitionId> chosen;
  for (const OffsetDeletion::Offset& offset : deletion.offsets) {
    if (offset.result->error == KafkaError::kNone) chosen.insert(offset.partition_id);
  }
  std::erase_if(positioned[name], [&](const metadata::PartitionPtr& one) { return !chosen.contains(one->id); });
  co_return co_await forget_in_partitions(context, name, positioned[name]);
}

}  // namespace

io::Flow<> handle_offset_commit(const Context& context, const Caller& caller, const OffsetCommitRequest& request,
                                Responder responder) {
  CommitRules rules{.refused = group_error(caller, Operation::kRead, request.group),
                    .by_id = responder.version() >= kOffsetsByIdSince,
                    .knows_group_not_found = responder.version() >= 9,
                    .classic_only = responder.version() < 9};
  return commit_offsets<OffsetCommitResponse>(context, caller, request, std::move(rules), std::move(responder));
}

io::Flow<> handle_txn_offset_commit(const Context& context, const Caller& caller, const TxnOffsetCommitRequest& request,
                                    Responder responder) {
  const std::int16_t version = responder.version();
  CommitRules rules{.refused = transactional_id_error(context, caller, request.transactional_id),
                    .by_id = version >= TxnOffsetCommitRequest::kByIdSince,
                    .knows_group_not_found = version >= 6,
                    .knows_abortable = version >= 4};
  if (rules.refused == KafkaError::kNone) rules.refused = named_group_error(caller, Operation::kRead, request.group);
  *rules.transaction.mutable_transaction() = producer_in(request.transactional_id, request);
  rules.transaction.set_adds_group(version >= TxnOffsetCommitRequest::kAddsGroupSince);
  return commit_offsets<TxnOffsetCommitResponse>(context, caller, request, std::move(rules), std::move(responder));
}

/// No client is told NOT_COORDINATOR: librdkafka would not ask again, and never read the partitions that it was
/// assigned. Any node that has caught up knows the offsets. A node that cannot catch up closes the connection, and all
/// clients retry. The coordinator catches up, too: it may have been replaced, and a member would then go back to old
/// offsets.
io::Flow<> handle_offset_fetch(const Context& context, const Caller& caller, const OffsetFetchRequest& request,
                               Responder responder) {
  const bool many = responder.version() >= OffsetFetchRequest::kManySince;
  OffsetFetchResponse response;
  response.groups.resize(request.groups.size());
  bool caught_up = true;
  const auto fetch = [&](std::size_t i) {
    return fetch_group_offsets(context, caller, many ? request.groups[i] : request.only, responder.version(),
                               request.stable, many ? response.groups[i] : response.only, caught_up);
  };
  const std::size_t count = many ? request.groups.size() : 1;
  if (!co_await for_each_item(context, caller, count, Concurrency::kChanges, fetch)) {
    co_return;
  }
  if (caught_up) {
    using Requests = std::span<const OffsetFetchRequest::Group>;
    using Responses = std::span<OffsetFetchResponse::Group>;
    const Requests requests = many ? Requests(request.groups) : Requests(&request.only, 1);
    const Responses responses = many ? Responses(response.groups) : Responses(&response.only, 1);
    co_await fetch_positioned(context, caller, requests, responses);
    co_return responder.send(response);
  }
  responder.close_connection({ErrorCode::kUnavailable, "this node cannot know the offsets of groups now"});
}

io::Flow<> handle_offset_delete(const Context& context, const Caller& caller, const OffsetDeleteRequest& request,
                                Responder responder) {
  const auto respond = [&](const OffsetDeleteResponse& response) {
    audit_topics(context, caller, "delete offsets of group " + std::string(request.group), response);
    responder.send(response);
  };
  const KafkaError denied = named_group_error(caller, Operation::kDelete, request.group);
  if (denied != KafkaError::kNone) co_return respond({.error = denied});
  const metadata::ViewPtr view = context.metadata.view();
  OffsetDeletion deletion{.response = outline_response<OffsetDeleteResponse>(request)};
  const auto add = [&](const FoundTopic& topic, const OffsetDeleteRequest::Partition&, PartitionError& result) {
    const FoundPartition partition = topic.partition(*view, result.index);
    result.error = partition.error;
    if (partition) deletion.offsets.push_back({partition->id, topic.topic->name, &result});
  };
  each_partition(caller, Operation::kRead, *view, false, request, deletion.response, add);
  const GroupError error = co_await ask_coordinator<GroupError>(context, request.group, &Coordinator::change,
                                                                std::bind_front(&OffsetDeletion::plan, &deletion));
  const KafkaError code = co_await delete_positioned(context, std::string(request.group), deletion, code_of(error));
  respond(code == KafkaError::kNone ? deletion.response : OffsetDeleteResponse{.error = code});
}

}  // namespace walrus::kafka
