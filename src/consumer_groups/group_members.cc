#include "consumer_groups/group_members.h"

#include <algorithm>
#include <utility>

namespace walrus::consumer_groups {

std::size_t bytes_of(const std::vector<Protocol>& protocols) {
  std::size_t bytes = 0;
  for (const Protocol& protocol : protocols) bytes += sizeof protocol + protocol.name.size() + protocol.metadata.size();
  return bytes;
}

std::size_t JoinRequest::bytes() const {
  return client_id.size() + (member.instance ? member.instance->size() : 0) + bytes_of(protocols);
}

bool MemberState::knows(std::string_view protocol) const {
  return std::ranges::find(protocols, protocol, &Protocol::name) != protocols.end();
}

const std::string& MemberState::metadata_for(std::string_view protocol) const {
  static const std::string nothing;
  const auto found = std::ranges::find(protocols, protocol, &Protocol::name);
  return found == protocols.end() ? nothing : found->metadata;
}

std::size_t MemberState::bytes() const {
  return client_id.size() + (instance ? instance->size() : 0) + bytes_of(protocols) + assignment.size();
}

GroupMembers::GroupMembers(Handover from, io::TimePoint now)
    : state_(State::kStable),
      generation_(from.generation),
      protocol_type_(std::move(from.protocol_type)),
      protocol_(std::move(from.protocol)),
      leader_(std::move(from.leader)),
      members_(std::move(from.members)) {
  for (auto& [id, member] : members_) {
    bytes_ += member.bytes();
    touch(member, now);
  }
  if (from.rebalancing) prepare(now);
}

// Responses.

void GroupMembers::respond(JoinDone done, JoinResponse response) {
  responses_.emplace_back([done = std::move(done), response = std::move(response)](GroupError error) mutable {
    if (error != GroupError::kNone) response = {.error = error, .member = std::move(response.member)};
    done(std::move(response));
  });
}

void GroupMembers::respond(SyncDone done, SyncResponse response) {
  responses_.emplace_back([done = std::move(done), response = std::move(response)](GroupError error) mutable {
    if (error != GroupError::kNone) response = {.error = error};
    done(std::move(response));
  });
}

void GroupMembers::fail_waiting(GroupError error) {
  for (auto& [id, member] : members_) {
    if (member.join) respond(std::exchange(member.join, {}), {.error = error, .member = id});
    if (member.sync) respond(std::exchange(member.sync, {}), {.error = error});
  }
}

JoinResponse GroupMembers::join_response_for(const std::string& id) const {
  JoinResponse response{.generation = generation_,
                        .protocol_type = protocol_type_,
                        .protocol = protocol_,
                        .leader = leader_,
                        .member = id};
  if (id != leader_) return response;
  for (const auto& [other, member] : members_) {
    response.members.push_back({.id = other, .instance = member.instance, .metadata = member.metadata_for(protocol_)});
  }
  return response;
}

SyncResponse GroupMembers::sync_response_for(const MemberState& member) const {
  return {.assignment = member.assignment, .protocol_type = protocol_type_, .protocol = protocol_};
}

const char* GroupMembers::state_name() const {
  static constexpr const char* kStates[] = {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"};
  return kStates[static_cast<std::size_t>(state_)];
}

GroupDescription GroupMembers::describe() const {
  GroupDescription group{.state = state_name(), .protocol_type = protocol_type_};
  const bool stable = state_ == State::kStable;
  if (stable) group.protocol = protocol_;
  for (const auto& [id, member] : members_) {
    group.members.push_back({.id = id,
                             .instance = member.instance,
                             .client_id = member.client_id,
                             .client_host = member.client_host,
                             .metadata = stable ? member.metadata_for(protocol_) : "",
                             .assignment = member.assignment});
  }
  return group;
}

// Requests.

const std::string* GroupMembers::id_of(const std::string& instance) const {
  const auto found = std::ranges::find_if(members_, [&](const auto& one) { return one.second.instance == instance; });
  return found == members_.end() ? nullptr : &found->first;
}

const MemberState* GroupMembers::find(const MemberName& member) const {
  const std::string* const id = member.id.empty() && member.instance ? id_of(*member.instance) : &member.id;
  const auto found = id != nullptr ? members_.find(*id) : members_.end();
  return found == members_.end() ? nullptr : &found->second;
}

std::size_t GroupMembers::growth_by(const JoinRequest& request) const {
  const MemberState* const known = find(request.member);
  if (known == nullptr) return kEntryBytes + request.bytes();
  const std::size_t after = bytes_of(request.protocols);
  return after - std::min(after, bytes_of(known->protocols));
}

std::size_t GroupMembers::growth_by(const SyncRequest& request) const {
  if (state_ != State::kCompleting || request.member.id != leader_) return 0;
  std::size_t after = 0;
  for (const SyncRequest::Assignment& one : request.assignments) after += one.bytes.size();
  std::size_t before = 0;
  for (const auto& [id, member] : members_) before += member.assignment.size();
  return after - std::min(after, before);
}

GroupError GroupMembers::check(const MemberName& member) const {
  if (member.instance) {
    const std::string* id = id_of(*member.instance);
    if (id == nullptr) return GroupError::kUnknownMemberId;
    return *id == member.id ? GroupError::kNone : GroupError::kFencedInstanceId;
  }
  return members_.contains(member.id) ? GroupError::kNone : GroupError::kUnknownMemberId;
}

GroupError GroupMembers::validate_join(const JoinRequest& request) const {
  if (request.session_timeout < kMinSessionTimeout || request.session_timeout > kMaxSessionTimeout) {
    return GroupError::kInvalidSessionTimeout;
  }
  if (!supports(request)) return GroupError::kInconsistentGroupProtocol;
  const std::size_t limit = find(request.member) != nullptr ? kMaxGrownGroupBytes : kMaxGroupBytes;
  const std::size_t growth = growth_by(request);
  return growth > 0 && bytes_ + growth > limit ? GroupError::kGroupMaxSizeReached : GroupError::kNone;
}

void GroupMembers::join(JoinRequest request, io::TimePoint now, JoinDone done) {
  const auto refuse = [&](GroupError error) {
    respond(std::move(done), {.error = error, .member = request.member.id});
  };
  if (const GroupError error = validate_join(request); error != GroupError::kNone) return refuse(error);
  request.rebalance_timeout = std::max<io::Duration>(request.rebalance_timeout, kMinSessionTimeout);
  if (request.member.id.empty()) return join_as_new(std::move(request), now, std::move(done));
  if (pending_ids_.erase(request.member.id) > 0) {
    const std::string id = request.member.id;
    return add(id, std::move(request), now, std::move(done));
  }
  if (const GroupError error = check(request.member); error != GroupError::kNone) return refuse(error);
  join_again(std::move(request), now, std::move(done));
}

void GroupMembers::join_as_new(JoinRequest request, io::TimePoint now, JoinDone done) {
  if (request.member.instance) {
    if (const std::string* old = id_of(*request.member.instance)) {
      return replace_static(std::string(*old), std::move(request), now, std::move(done));
    }
  }
  if (members_.size() + pending_ids_.size() >= kMaxMembers) {
    return respond(std::move(done), {.error = GroupError::kGroupMaxSizeReached});
  }
  std::string id = std::move(request.fresh_id);
  if (!request.id_first || request.member.instance) return add(id, std::move(request), now, std::move(done));
  pending_ids_[id] = now + request.session_timeout;
  respond(std::move(done), {.error = GroupError::kMemberIdRequired, .member = std::move(id)});
}

void GroupMembers::add(const std::string& id, JoinRequest request, io::TimePoint now, JoinDone done) {
  const bool first = members_.empty();
  bytes_ += request.bytes();
  if (first) protocol_type_ = request.protocol_type;
  MemberState& member = members_[id] = {.instance = std::move(request.member.instance),
                                        .client_id = std::move(request.client_id),
                                        .client_host = std::move(request.client_host),
                                        .session_timeout = request.session_timeout,
                                        .rebalance_timeout = request.rebalance_timeout,
                                        .protocols = std::move(request.protocols)};
  wait_for_others(member, std::move(done));
  const bool was_empty = state_ == State::kEmpty;
  if (state_ != State::kPreparing) prepare(now);
  if (was_empty) {
    // A client gives up its join soon after its rebalance timeout.
    const io::Duration delay = std::min(request.initial_delay, request.rebalance_timeout);
    phase_ends_ = now + std::max<io::Duration>(kMaxInitialRebalanceDelay, delay);
  }
  if (was_empty || not_before_ > now) not_before_ = std::min(now + request.initial_delay, phase_ends_);
  complete_when_joined(now);
}

/// A static member has restarted and does not know its id. If the group would choose the same protocol, no rebalance is
/// needed: the member keeps its assignment. Its metadata differs at each start, so that is not compared.
void GroupMembers::replace_static(const std::string& old_id, JoinRequest request, io::TimePoint now, JoinDone done) {
  const std::string id = request.fresh_id;
  auto node = members_.extract(old_id);
  node.key() = id;
  MemberState& member = members_.insert(std::move(node)).position->second;
  if (member.join) {
    respond(std::exchange(member.join, {}), {.error = GroupError::kFencedInstanceId, .member = old_id});
  }
  if (member.sync) respond(std::exchange(member.sync, {}), {.error = GroupError::kFencedInstanceId});
  const bool was_leader = leader_ == old_id;
  if (was_leader) leader_ = id;
  const bool can_skip = request.can_skip_assignment;
  update(member, std::move(request));
  if (state_ != State::kStable || choose_protocol() != protocol_) return join_rebalance(member, now, std::move(done));
  ++revision_;
  touch(member, now);
  JoinResponse same = join_response_for(id);
  same.skip_assignment = was_leader && can_skip;
  if (was_leader && !can_skip) {
    same.leader = old_id;  // so that it does not assign the partitions again
    same.members.clear();
  }
  respond(std::move(done), std::move(same));
}

void GroupMembers::join_again(JoinRequest request, io::TimePoint now, JoinDone done) {
  const std::string& id = request.member.id;
  MemberState& member = members_.at(id);
  const bool same = member.protocols == request.protocols;
  touch(member, now);
  // A client that missed the response is retrying. But when the leader of a stable group rejoins, it wants a rebalance.
  if (same && (state_ == State::kCompleting || (state_ == State::kStable && id != leader_))) {
    return respond(std::move(done), join_response_for(id));
  }
  update(member, std::move(request));
  join_rebalance(member, now, std::move(done));
}

void GroupMembers::update(MemberState& member, JoinRequest request) {
  bytes_ -= member.bytes();
  member.protocols = std::move(request.protocols);
  member.session_timeout = request.session_timeout;
  member.rebalance_timeout = request.rebalance_timeout;
  bytes_ += member.bytes();
}

void GroupMembers::join_rebalance(MemberState& member, io::TimePoint now, JoinDone done) {
  wait_for_others(member, std::move(done));
  if (state_ != State::kPreparing) prepare(now);
  complete_when_joined(now);
}

void GroupMembers::wait_for_others(MemberState& member, JoinDone done) {
  if (member.join) respond(std::exchange(member.join, {}), {.error = GroupError::kRebalanceInProgress});
  member.join = std::move(done);
}

void GroupMembers::sync(SyncRequest request, io::TimePoint now, SyncDone done) {
  GroupError error = check(request.member);
  if (error == GroupError::kNone && request.generation != generation_) error = GroupError::kIllegalGeneration;
  const bool other_protocol = request.protocol_type.value_or(protocol_type_) != protocol_type_ ||
                              request.protocol.value_or(protocol_) != protocol_;
  if (error == GroupError::kNone && other_protocol) error = GroupError::kInconsistentGroupProtocol;
  if (error == GroupError::kNone && state_ == State::kPreparing) error = GroupError::kRebalanceInProgress;
  if (error != GroupError::kNone) return respond(std::move(done), {.error = error});
  MemberState& member = members_.at(request.member.id);
  touch(member, now);
  if (state_ == State::kStable) return respond(std::move(done), sync_response_for(member));
  if (member.sync) respond(std::exchange(member.sync, {}), {.error = GroupError::kRebalanceInProgress});
  member.sync = std::move(done);
  if (request.member.id != leader_) return;
  for (auto& [id, other] : members_) bytes_ -= std::exchange(other.assignment, {}).size();
  std::size_t bytes = bytes_;
  for (const SyncRequest::Assignment& one : request.assignments) bytes += one.bytes.size();
  if (bytes > kMaxGrownGroupBytes) {
    return respond(std::exchange(member.sync, {}), {.error = GroupError::kGroupMaxSizeReached});
  }
  for (SyncRequest::Assignment& one : request.assignments) {
    const auto to = members_.find(one.member);
    if (to == members_.end()) continue;
    bytes_ += one.bytes.size() - to->second.assignment.size();
    to->second.assignment = std::move(one.bytes);
  }
  state_ = State::kStable;
  ++revision_;
  for (auto& [id, other] : members_) {
    if (!other.sync) continue;
    touch(other, now);
    respond(std::exchange(other.sync, {}), sync_response_for(other));
  }
}

GroupError GroupMembers::heartbeat(const MemberName& member, std::int32_t generation, io::TimePoint now) {
  if (const GroupError error = check(member); error != GroupError::kNone) return error;
  if (generation != generation_) return GroupError::kIllegalGeneration;
  touch(members_.at(member.id), now);
  return state_ == State::kPreparing ? GroupError::kRebalanceInProgress : GroupError::kNone;
}

GroupError GroupMembers::leave(const MemberName& member, io::TimePoint now) {
  if (pending_ids_.erase(member.id) > 0) {
    complete_when_joined(now);
    return GroupError::kNone;
  }
  // An operator removes a static member by its instance id alone.
  const std::string* id = member.id.empty() && member.instance ? id_of(*member.instance) : &member.id;
  if (id == nullptr) return GroupError::kUnknownMemberId;
  const std::string leaving = *id;
  if (const GroupError error = check({leaving, member.instance}); error != GroupError::kNone) return error;
  remove(leaving, GroupError::kUnknownMemberId, now);
  return GroupError::kNone;
}

GroupError GroupMembers::may_commit(const MemberName& member, std::int32_t generation, io::TimePoint now) {
  if (generation < 0 && members_.empty()) return GroupError::kNone;
  if (const GroupError error = check(member); error != GroupError::kNone) return error;
  if (generation != generation_) return GroupError::kIllegalGeneration;
  touch(members_.at(member.id), now);
  return state_ == State::kCompleting ? GroupError::kRebalanceInProgress : GroupError::kNone;
}

}  // namespace walrus::consumer_groups
