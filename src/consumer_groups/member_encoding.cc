#include "consumer_groups/member_encoding.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>

namespace walrus::consumer_groups {
namespace {

using MemberMessage = peer::GroupHandover::Member;
using PartitionMessages = google::protobuf::RepeatedPtrField<peer::GroupHandover::Partitions>;

std::uint32_t to_ms(io::Duration time) {
  return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

/// The fields that members of all protocols have.
MemberMessage& add_member(const std::string& id, const auto& member, peer::GroupHandover& message) {
  MemberMessage& to = *message.add_members();
  to.set_id(id);
  if (member.instance) to.set_instance(*member.instance);
  to.set_client_id(member.client_id);
  to.set_client_host(member.client_host);
  to.set_session_ms(to_ms(member.session_timeout));
  to.set_rebalance_ms(to_ms(member.rebalance_timeout));
  for (const Protocol& protocol : member.protocols) {
    to.add_protocols()->set_name(protocol.name);
    to.mutable_protocols()->rbegin()->set_metadata(protocol.metadata);
  }
  return to;
}

auto& read_member(const MemberMessage& from, auto& members) {
  auto& member = members[from.id()];
  if (from.has_instance()) member.instance = from.instance();
  member.client_id = from.client_id();
  member.client_host = from.client_host();
  member.session_timeout = std::chrono::milliseconds(from.session_ms());
  member.rebalance_timeout = std::chrono::milliseconds(from.rebalance_ms());
  for (const peer::GroupHandover::Protocol& one : from.protocols()) {
    member.protocols.push_back({.name = one.name(), .metadata = one.metadata()});
  }
  return member;
}

void add_partition(const TopicPartition& partition, PartitionMessages& to) {
  if (to.empty() || to.rbegin()->topic_id() != partition.topic.value()) to.Add()->set_topic_id(partition.topic.value());
  to.rbegin()->add_indexes(partition.index);
}

void write_owned(const OwnedPartitions& partitions, PartitionMessages& to) {
  for (const auto& [partition, since] : partitions) {
    add_partition(partition, to);
    to.rbegin()->add_epochs(static_cast<std::uint32_t>(since));
  }
}

OwnedPartitions read_owned(const PartitionMessages& from) {
  OwnedPartitions partitions;
  for (const peer::GroupHandover::Partitions& topic : from) {
    for (int i = 0; i < topic.indexes_size(); ++i) {
      partitions[{PartitionId(topic.topic_id()), topic.indexes(i)}] =
          i < topic.epochs_size() ? static_cast<std::int32_t>(topic.epochs(i)) : 0;
    }
  }
  return partitions;
}

TopicNames read_names(const google::protobuf::RepeatedField<std::uint32_t>& indexes, const peer::GroupHandover& from) {
  TopicNames names;
  for (const std::uint32_t index : indexes) {
    if (std::cmp_greater_equal(index, from.topics_size())) continue;
    const std::string& name = from.topics(static_cast<int>(index)).name();
    if (names.empty() || names.back() < name) names.push_back(name);
  }
  return names;
}

}  // namespace

peer::GroupHandover encode(const GroupMembers& members) {
  peer::GroupHandover message;
  message.set_generation(static_cast<std::uint32_t>(members.generation()));
  message.set_protocol_type(members.protocol_type());
  message.set_protocol(members.protocol());
  message.set_leader(members.leader());
  message.set_rebalancing(members.state() != GroupMembers::State::kStable);
  for (const auto& [id, member] : members.members()) add_member(id, member, message).set_assignment(member.assignment);
  return message;
}

GroupMembers::Handover decode_classic(const peer::GroupHandover& message) {
  GroupMembers::Handover handover{.generation = static_cast<std::int32_t>(message.generation()),
                                  .protocol_type = message.protocol_type(),
                                  .protocol = message.protocol(),
                                  .leader = message.leader(),
                                  .rebalancing = message.rebalancing()};
  for (const MemberMessage& from : message.members()) {
    read_member(from, handover.members).assignment = from.assignment();
  }
  return handover;
}

peer::GroupHandover encode(const AssignedGroup& group) {
  peer::GroupHandover message;
  message.set_group_type(std::to_underlying(group.type));
  message.set_generation(static_cast<std::uint32_t>(group.epoch));
  message.set_assignment_epoch(static_cast<std::uint32_t>(group.assignment_epoch));
  std::map<std::string_view, std::uint32_t> indexes;
  const auto index_of = [&](const std::string& name) {
    const auto [found, is_new] = indexes.try_emplace(name, static_cast<std::uint32_t>(indexes.size()));
    if (is_new) message.add_topics()->set_name(name);
    return found->second;
  };
  for (const auto& [name, topic] : group.topics) {
    peer::GroupHandover::Topic& to = *message.mutable_topics(static_cast<int>(index_of(name)));
    to.set_id(topic.id.value());
    to.set_partitions(topic.partitions);
  }
  for (const auto& [id, member] : group.members) {
    MemberMessage& to = add_member(id, member, message);
    to.set_member_epoch(member.epoch);
    to.set_previous_epoch(member.previous_epoch);
    if (member.rack) to.set_rack(*member.rack);
    for (const std::string& name : member.subscription.topics) to.add_subscribed(index_of(name));
    for (const std::string& name : member.subscription.matched) to.add_matched(index_of(name));
    to.set_pattern(member.subscription.pattern);
    to.set_assignor(member.subscription.assignor);
    for (const TopicPartition& partition : member.target) add_partition(partition, *to.mutable_target());
    write_owned(member.assigned, *to.mutable_assigned());
    write_owned(member.revoking, *to.mutable_revoking());
  }
  return message;
}

AssignedGroup decode_assigned(const peer::GroupHandover& message) {
  const bool is_share = message.group_type() == std::to_underlying(GroupType::kShare);
  AssignedGroup group{.type = is_share ? GroupType::kShare : GroupType::kConsumer,
                      .epoch = static_cast<std::int32_t>(message.generation()),
                      .assignment_epoch = static_cast<std::int32_t>(message.assignment_epoch())};
  for (const peer::GroupHandover::Topic& topic : message.topics()) {
    group.topics[topic.name()] = {PartitionId(topic.id()), topic.partitions()};
  }
  for (const MemberMessage& from : message.members()) {
    if (group.members.contains(from.id())) continue;
    AssignedMember& member = read_member(from, group.members);
    member.epoch = from.member_epoch();
    member.previous_epoch = from.previous_epoch();
    if (from.has_rack()) member.rack = from.rack();
    member.subscription = {.topics = read_names(from.subscribed(), message),
                           .pattern = from.pattern(),
                           .matched = read_names(from.matched(), message),
                           .assignor = from.assignor()};
    for (const auto& [partition, since] : read_owned(from.target())) member.target.push_back(partition);
    member.assigned = read_owned(from.assigned());
    member.revoking = read_owned(from.revoking());
  }
  return group;
}

peer::GroupHandover stored_message(const metadata::ConsumerGroup& group) {
  peer::GroupHandover message;
  if (group.has_stored_members()) {
    std::string bytes;
    for (const SharedBytes& piece : group.stored->pieces) bytes += piece.view();
    if (message.ParseFromString(bytes)) return message;
    message.Clear();
  }
  message.set_group_type(std::to_underlying(group.type));
  message.set_generation(group.generation);
  message.set_assignment_epoch(group.generation);
  message.set_protocol_type(group.protocol_type);
  return message;
}

}  // namespace walrus::consumer_groups
