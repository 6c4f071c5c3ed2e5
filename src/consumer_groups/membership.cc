#include "consumer_groups/membership.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "consumer_groups/member_encoding.h"
#include "consumer_groups/mixed_group.h"

namespace walrus::consumer_groups {

Membership::Membership(const peer::GroupHandover& message, io::TimePoint now) {
  if (message.group_type() != std::to_underlying(GroupType::kClassic)) {
    assigned_.emplace(decode_assigned(message), now);
  } else if (message.members().empty()) {
    classic_ = GroupMembers(static_cast<std::int32_t>(message.generation()), message.protocol_type());
  } else {
    classic_ = GroupMembers(decode_classic(message), now);
  }
}

Membership::Membership(const metadata::ConsumerGroup& stored, io::TimePoint now, io::Duration silence)
    : Membership(stored_message(stored), now) {
  silent_ = {now, silence};
  has_offsets_ = stored.weight() > 1;
}

peer::GroupHandover Membership::to_message() const { return assigned_ ? encode(assigned_->group()) : encode(classic_); }

// Changes of the type.

void Membership::become(AssignedMembers members) {
  classic_.fail_waiting(GroupError::kRebalanceInProgress);
  become(GroupMembers(0));
  assigned_ = std::move(members);
}

void Membership::become(GroupMembers members) {
  revisions_before_ = revision() + 1;
  responses_ = take_responses();
  assigned_.reset();
  classic_ = std::move(members);
}

void Membership::become_classic_if_due(const metadata::View& view, io::TimePoint now) {
  if (assigned_ && assigned_->can_become_classic()) become(GroupMembers(to_classic_group(*assigned(), view), now));
}

GroupError Membership::make_share_group(io::TimePoint now) {
  const bool is_unused = !assigned_ && generation() == 0 && size() == 0 && !has_offsets_;
  if (is_unused) become(AssignedMembers({.type = GroupType::kShare}, now));
  return type() == GroupType::kShare ? GroupError::kNone : GroupError::kGroupIdNotFound;
}

// Requests.

template <class Response>
void Membership::respond(std::move_only_function<void(Response)> done, Response response) {
  responses_.emplace_back([done = std::move(done), response = std::move(response)](GroupError error) mutable {
    done(error == GroupError::kNone ? std::move(response) : Response{.error = error});
  });
}

std::vector<Membership::PendingResponse> Membership::take_responses() {
  std::ranges::move(classic_.take_responses(), std::back_inserter(responses_));
  return std::exchange(responses_, {});
}

void Membership::heartbeat(MemberHeartbeat request, const metadata::ViewPtr& view, io::TimePoint now,
                           HeartbeatDone done) {
  respond(std::move(done), execute(std::move(request), view, now));
  become_classic_if_due(*view, now);
}

HeartbeatResult Membership::execute(MemberHeartbeat request, const metadata::ViewPtr& view, io::TimePoint now) {
  if (!assigned_ && request.type == GroupType::kConsumer) {
    // The sender may be the last member of KIP-848, which has timed out. It joins again at this error, and would give
    // up at any other.
    if (request.epoch != kJoinEpoch) return {.error = GroupError::kUnknownMemberId};
    auto converted = to_consumer_group(classic_, *view);
    if (!converted) return {.error = GroupError::kGroupIdNotFound, .message = converted.error().detail};
    AssignedMembers members(*std::move(converted), now);
    HeartbeatResult result = members.heartbeat(std::move(request), view, now);
    if (result.error == GroupError::kNone) become(std::move(members));
    return result;
  }
  if (request.type == GroupType::kShare && request.epoch == kJoinEpoch) make_share_group(now);
  if (assigned_ && request.type == type()) return assigned_->heartbeat(std::move(request), view, now);
  return {.error = GroupError::kGroupIdNotFound,
          .message = fmt::format("this is a {} group, not a {} group", name_of(type()), name_of(request.type))};
}

void Membership::join(JoinRequest request, const metadata::ViewPtr& view, io::TimePoint now, JoinDone done) {
  if (!assigned_) return classic_.join(std::move(request), now, std::move(done));
  if (const GroupError error = classic_.validate_join(request); error != GroupError::kNone) {
    return respond(std::move(done), JoinResponse{.error = error, .member = request.member.id});
  }
  if (type() == GroupType::kConsumer && size() == 0) {
    become(GroupMembers(generation()));
    return classic_.join(std::move(request), now, std::move(done));
  }
  respond(std::move(done), join_mixed(*assigned_, std::move(request), view, now));
  become_classic_if_due(*view, now);
}

void Membership::sync(SyncRequest request, const metadata::View& view, io::TimePoint now, SyncDone done) {
  if (!assigned_) return classic_.sync(std::move(request), now, std::move(done));
  respond(std::move(done), sync_mixed(*assigned(), request, view));
}

GroupError Membership::heartbeat(const MemberName& member, std::int32_t generation, const metadata::ViewPtr& view,
                                 io::TimePoint now) {
  if (!assigned_) return classic_.heartbeat(member, generation, now);
  const GroupError error = check_classic_member(*assigned(), member, generation);
  if (error != GroupError::kNone) return error;
  return assigned_->must_rejoin(member.id, view, now) ? GroupError::kRebalanceInProgress : GroupError::kNone;
}

GroupError Membership::leave(const MemberName& member, const metadata::View& view, io::TimePoint now) {
  const GroupError error = assigned_ ? assigned_->leave(member) : classic_.leave(member, now);
  become_classic_if_due(view, now);
  return error;
}

GroupError Membership::may_commit(const MemberName& member, std::int32_t generation,
                                  const metadata::CommitOffsets::Change& change, const metadata::View& view,
                                  io::TimePoint now) {
  has_offsets_ = true;
  // A transactional producer need not name a member, and may commit while the assignments are being made.
  const bool unnamed = change.has_transaction() && generation < 0 && member.id.empty() && !member.instance;
  if (unnamed && type() != GroupType::kShare) return GroupError::kNone;
  if (!assigned_) {
    const GroupError error = classic_.may_commit(member, generation, now);
    return change.has_transaction() && error == GroupError::kRebalanceInProgress ? GroupError::kNone : error;
  }
  TopicPartitions partitions;
  for (const metadata::CommitOffsets::Position& position : change.positions()) {
    const metadata::PartitionPtr partition = view.find_partition(PartitionId(position.log()));
    if (partition) partitions.push_back({partition->topic->id, partition->index});
  }
  return assigned_->may_commit(member.id, generation, partitions);
}

void Membership::tick(const metadata::View& view, io::TimePoint now) {
  if (assigned_) {
    assigned_->tick(now);
  } else {
    silent_.remove_overdue(classic_, now);
    classic_.tick(now);
  }
  become_classic_if_due(view, now);
}

std::optional<io::TimePoint> Membership::next_deadline() const {
  return assigned_ ? assigned_->next_deadline() : silent_.next_deadline(classic_);
}

// Descriptions.

std::size_t Membership::growth_by(const JoinRequest& request) const {
  const AssignedMember* const known = assigned_ ? assigned()->find(request.member) : nullptr;
  if (known == nullptr) return classic_.growth_by(request);
  if (request.protocols == known->protocols) return 0;
  const std::size_t after = bytes_of(request.protocols);
  return 1 + after - std::min(after, bytes_of(known->protocols));  // it may subscribe to more partitions
}

std::size_t Membership::growth_by(const MemberHeartbeat& request) const {
  if (request.epoch < kJoinEpoch) return 0;
  if (const AssignedMember* const known = assigned_ ? assigned()->find(request.member) : nullptr) {
    return request.growth_of(*known);
  }
  return request.epoch == kJoinEpoch ? request.bytes() : 0;
}

bool Membership::has_member_epoch(const std::string& id) const {
  const AssignedMember* const member = type() == GroupType::kConsumer ? assigned()->find({.id = id}) : nullptr;
  return member != nullptr && !member->is_classic();
}

std::optional<std::set<std::string>> Membership::subscribed_topics() const {
  std::set<std::string> topics;
  for (const auto& [id, member] : classic_.members()) {
    const auto subscription = parse_subscription(member.metadata_for(classic_.protocol()));
    if (!subscription) return std::nullopt;
    topics.insert(subscription->topics.begin(), subscription->topics.end());
  }
  if (!assigned_) return topics;
  for (const auto& [id, member] : assigned()->members) {
    std::ranges::move(member.subscription.all_topics(), std::inserter(topics, topics.end()));
  }
  return topics;
}

std::vector<Membership::MemberSummary> Membership::summarize(const metadata::View& view) const {
  std::vector<MemberSummary> members;
  for (const auto& [id, member] : classic_.members()) {
    members.push_back({id, member.client_id, member.client_host,
                       parse_assignment(member.assignment).value_or(ClassicAssignment()).partitions});
  }
  if (!assigned_) return members;
  for (const auto& [id, member] : assigned()->members) {
    members.push_back({id, member.client_id, member.client_host, by_topic_name(member.assignment(), view)});
  }
  return members;
}

}  // namespace walrus::consumer_groups
