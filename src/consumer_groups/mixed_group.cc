#include "consumer_groups/mixed_group.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

namespace walrus::consumer_groups {
namespace {

TopicPartitions by_topic_id(const PartitionsByTopic& named, const metadata::View& view) {
  std::set<TopicPartition> partitions;
  for (const auto& [name, indexes] : named) {
    const metadata::TopicPtr topic = view.find_topic(name);
    for (const std::uint32_t index : indexes) {
      if (topic && index < topic->partitions) partitions.insert({topic->id, index});
    }
  }
  return {partitions.begin(), partitions.end()};
}

std::optional<ClassicSubscription> subscription_in(const std::vector<Protocol>& protocols) {
  auto subscription = protocols.empty() ? std::nullopt : parse_subscription(protocols.front().metadata);
  return subscription && subscription->is_complete ? subscription : std::nullopt;
}

std::string classic_assignment(const AssignedMember& member, const metadata::View& view) {
  return encode_assignment(by_topic_name(member.assignment(), view),
                           subscription_in(member.protocols).value_or(ClassicSubscription()).version);
}

/// The first protocol in `offered` that all classic members support: the group needs one when it becomes classic again.
const Protocol* common_protocol(const AssignedGroup& group, const std::vector<Protocol>& offered) {
  const auto found = std::ranges::find_if(offered, [&](const Protocol& protocol) {
    return std::ranges::all_of(std::views::values(group.members), [&](const AssignedMember& member) {
      return !member.is_classic() || std::ranges::count(member.protocols, protocol.name, &Protocol::name) > 0;
    });
  });
  return found == offered.end() ? nullptr : &*found;
}

}  // namespace

PartitionsByTopic by_topic_name(const TopicPartitions& partitions, const metadata::View& view) {
  PartitionsByTopic named;
  for (const TopicPartition& partition : partitions) {
    if (const metadata::TopicPtr topic = view.find_topic(partition.topic)) {
      named[topic->name].push_back(partition.index);
    }
  }
  return named;
}

Result<AssignedGroup> to_consumer_group(const GroupMembers& classic, const metadata::View& view) {
  const std::int32_t generation = classic.generation();
  AssignedGroup group{.epoch = std::max(generation, 1), .assignment_epoch = std::max(generation, 1)};
  std::set<TopicPartition> taken;
  std::vector<std::pair<AssignedMember*, TopicPartitions>> owned_by_member;
  for (const auto& [id, from] : classic.members()) {
    auto subscription = subscription_in(from.protocols);
    const auto assignment = parse_assignment(from.assignment);
    if (classic.protocol_type() != kConsumerProtocolType || !subscription || !assignment) {
      return fail(ErrorCode::kRefused, "the members of this classic group are not consumers");
    }
    // librdkafka echoes the previous assignment in the user data, which its sticky assignor does not need back.
    if (assignment->has_user_data && classic.protocol() != "cooperative-sticky") {
      return fail(ErrorCode::kRefused,
                  "the assignor of this classic group sends data of its own: stop its members first");
    }
    AssignedMember& member = group.members[id] = {.instance = from.instance,
                                                  .rack = subscription->rack,
                                                  .client_id = from.client_id,
                                                  .client_host = from.client_host,
                                                  .session_timeout = from.session_timeout,
                                                  .rebalance_timeout = from.rebalance_timeout,
                                                  .subscription = {.topics = std::move(subscription->topics)},
                                                  .protocols = from.protocols,
                                                  .epoch = generation,
                                                  .previous_epoch = generation};
    for (const TopicPartition& partition : by_topic_id(assignment->partitions, view)) {
      if (taken.insert(partition).second) member.assigned[partition] = generation;
    }
    member.target = member.assignment();
    for (const std::string& name : member.subscription.topics) group.topics[name] = {};  // new targets will be computed
    owned_by_member.emplace_back(&member, by_topic_id(subscription->owned, view));
  }
  // Between the two rounds of a cooperative rebalance, members still own partitions that are assigned to nobody.
  for (const auto& [member, owned] : owned_by_member) {
    for (const TopicPartition& partition : owned) {
      if (taken.insert(partition).second) member->revoking[partition] = generation;
    }
  }
  return group;
}

GroupMembers::Handover to_classic_group(const AssignedGroup& group, const metadata::View& view) {
  const auto& [first_id, first] = *group.members.begin();
  const Protocol* const protocol = common_protocol(group, first.protocols);
  GroupMembers::Handover classic{.generation = group.epoch,
                                 .protocol_type = std::string(kConsumerProtocolType),
                                 .protocol = protocol != nullptr ? protocol->name : "",
                                 .leader = first_id,
                                 .rebalancing = true};
  for (const auto& [id, member] : group.members) {
    classic.members[id] = {.instance = member.instance,
                           .client_id = member.client_id,
                           .client_host = member.client_host,
                           .session_timeout = member.session_timeout,
                           .rebalance_timeout = member.rebalance_timeout,
                           .protocols = member.protocols,
                           .assignment = classic_assignment(member, view)};
  }
  return classic;
}

JoinResponse join_mixed(AssignedMembers& members, JoinRequest request, const metadata::ViewPtr& view,
                        io::TimePoint now) {
  const AssignedGroup& group = members.group();
  auto subscription = subscription_in(request.protocols);
  const bool fits = group.type == GroupType::kConsumer && request.protocol_type == kConsumerProtocolType &&
                    subscription && common_protocol(group, request.protocols) != nullptr;
  if (!fits) return {.error = GroupError::kInconsistentGroupProtocol, .member = request.member.id};
  if (request.member.id.empty()) {
    request.member.id = request.fresh_id;
    if (request.id_first && !request.member.instance) {
      return {.error = GroupError::kMemberIdRequired, .member = request.member.id};
    }
  } else if (request.member.instance || request.member.id.size() > kMaxMemberIdBytes) {
    if (const GroupError error = group.check(request.member); error != GroupError::kNone) {
      return {.error = error, .member = request.member.id};
    }
  }
  std::string protocol = request.protocols.front().name;
  const HeartbeatResult result =
      members.heartbeat({.member = request.member,
                         .client_id = std::move(request.client_id),
                         .client_host = std::move(request.client_host),
                         .session_timeout = request.session_timeout,
                         .rebalance_timeout = std::max<io::Duration>(request.rebalance_timeout, kMinSessionTimeout),
                         .rack = std::move(subscription->rack),
                         .topics = std::move(subscription->topics),
                         .pattern = "",
                         .matched = TopicNames(),
                         .assignor = "",
                         .owned = by_topic_id(subscription->owned, *view),
                         .protocols = std::move(request.protocols)},
                        view, now);
  if (result.error != GroupError::kNone) return {.error = result.error, .member = request.member.id};
  return {.generation = result.epoch,
          .protocol_type = request.protocol_type,
          .protocol = std::move(protocol),
          .member = request.member.id};
}

GroupError check_classic_member(const AssignedGroup& group, const MemberName& member, std::int32_t generation) {
  if (const GroupError error = group.check(member); error != GroupError::kNone) return error;
  const AssignedMember& found = group.members.at(member.id);
  if (!found.is_classic()) return GroupError::kUnknownMemberId;
  return found.epoch == generation ? GroupError::kNone : GroupError::kIllegalGeneration;
}

SyncResponse sync_mixed(const AssignedGroup& group, const SyncRequest& request, const metadata::View& view) {
  const GroupError error = check_classic_member(group, request.member, request.generation);
  if (error != GroupError::kNone) return {.error = error};
  const AssignedMember& member = group.members.at(request.member.id);
  if (member.epoch < group.assignment_epoch && member.revoking.empty()) {
    return {.error = GroupError::kRebalanceInProgress};
  }
  const std::string protocol = request.protocol.value_or(member.protocols.front().name);
  const std::string type(kConsumerProtocolType);
  if (request.protocol_type.value_or(type) != type ||
      std::ranges::count(member.protocols, protocol, &Protocol::name) == 0) {
    return {.error = GroupError::kInconsistentGroupProtocol};
  }
  return {.assignment = classic_assignment(member, view), .protocol_type = type, .protocol = protocol};
}

}  // namespace walrus::consumer_groups
