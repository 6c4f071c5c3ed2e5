#include "consumer_groups/assigned_members.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>
#include <vector>

#include "consumer_groups/group_members.h"

namespace walrus::consumer_groups {
namespace {

// The targets of a large group are computed at intervals, so that they take a small part of the loop's time.
constexpr std::size_t kUnpacedWork = 5'000;
constexpr auto kPausePerWork = 10us;

// A pattern is matched again when the number of topics has changed; and in any case later, since ACLs change, too.
constexpr auto kMinMatchInterval = 500ms;
constexpr auto kMaxMatchInterval = 10s;

bool needs_match(const AssignedMember& member, const metadata::View& view, io::TimePoint now) {
  if (member.subscription.pattern.empty()) return false;
  const io::Duration interval = member.topics_at_match == view.topic_count() ? kMaxMatchInterval : kMinMatchInterval;
  return !member.matched_at || now >= *member.matched_at + interval;
}

/// A member that does not say what it owns may own anything.
bool may_own_any(const MemberHeartbeat& request, const OwnedPartitions& partitions) {
  if (partitions.empty() || request.type == GroupType::kShare) return false;
  return !request.owned ||
         std::ranges::any_of(*request.owned, [&](const auto& one) { return partitions.contains(one); });
}

bool knows_its_epoch(const AssignedMember& member, const MemberHeartbeat& request) {
  if (request.epoch == kJoinEpoch || request.epoch == member.epoch) return true;
  // A heartbeat that the member has abandoned may arrive after its retry, and raise the epoch again. The member then
  // knows an epoch between `previous_epoch` and `epoch`.
  const bool is_recent =
      member.previous_epoch > kJoinEpoch && request.epoch >= member.previous_epoch && request.epoch < member.epoch;
  if ((request.epoch != member.previous_epoch && !is_recent) || member.epoch == kAwayEpoch) return false;
  const auto is_its_own = [&](const auto& one) {
    return member.assigned.contains(one) || member.revoking.contains(one);
  };
  return request.type == GroupType::kShare || (request.owned && std::ranges::all_of(*request.owned, is_its_own));
}

/// True if `to` has changed.
template <class To, class From>
bool take_field(To& to, std::optional<From>& from) {
  if (!from || to == *from) return false;
  to = *std::move(from);
  return true;
}

}  // namespace

AssignedMembers::AssignedMembers(AssignedGroup group, io::TimePoint now) : group_(std::move(group)) {
  for (auto& [id, member] : group_.members) {
    member_bytes_ += member.bytes();
    member.expires = now + member.session_timeout;
    if (!member.revoking.empty()) member.revoke_by = now + member.rebalance_timeout;
    note_deadlines(member);
    if (group_.type == GroupType::kShare) continue;
    for (const auto& [partition, since] : member.assigned) taken_.insert(partition);
    for (const auto& [partition, since] : member.revoking) taken_.insert(partition);
  }
  count_partitions();
}

HeartbeatResult AssignedMembers::heartbeat(MemberHeartbeat request, const metadata::ViewPtr& view, io::TimePoint now) {
  if (request.epoch < kJoinEpoch) return depart(request);
  const AssignedMember* const known = group_.find(request.member);
  const std::size_t growth = known != nullptr ? request.growth_of(*known) : request.bytes();
  if (growth > 0 && member_bytes_ + growth > (known != nullptr ? kMaxGrownGroupBytes : kMaxGroupBytes)) {
    return {.error = GroupError::kGroupMaxSizeReached};
  }
  if (const GroupError error = identify(request); error != GroupError::kNone) return {.error = error};
  AssignedMember& member = group_.members.at(request.member.id);
  member.session_timeout = request.session_timeout;
  member.expires = now + member.session_timeout;
  note_deadlines(member);
  if (request.matched) {
    member.matched_at = now;
    member.topics_at_match = view->topic_count();
  } else if (needs_match(member, *view, now)) {
    return {.pattern_to_match = member.subscription.pattern};
  }
  if (request.matched) share_new_topics(member, request, *view);
  update(member, request);
  refresh_targets(view, now);
  const bool may_have_missed = request.epoch != member.epoch || request.is_full();
  const bool changed = reconcile(member, request, now);
  HeartbeatResult result{.epoch = member.epoch, .interval = request.interval};
  if (!changed && !may_have_missed && request.epoch != kJoinEpoch) return result;
  result.assignment = member.assignment();
  // A new revision forces a write to the metadata. Only that write proves that no other coordinator has replaced this
  // one and taken these partitions away.
  const bool gives_more = !request.owned || !std::ranges::includes(*request.owned, *result.assignment);
  if (gives_more && group_.type == GroupType::kConsumer) ++revision_;
  return result;
}

GroupError AssignedMembers::identify(const MemberHeartbeat& request) {
  const auto& [id, instance] = request.member;
  if (request.epoch != kJoinEpoch || group_.members.contains(id)) {
    if (const GroupError error = group_.check(request.member); error != GroupError::kNone) return error;
    return knows_its_epoch(group_.members.at(id), request) ? GroupError::kNone : GroupError::kFencedMemberEpoch;
  }
  if (const std::string* const former_id = instance ? group_.id_of(*instance) : nullptr) {
    const auto former = group_.members.find(*former_id);
    // Classic static members do not say that they leave.
    const bool is_released =
        former->second.epoch == kAwayEpoch || former->second.is_classic() || !request.protocols.empty();
    if (!is_released) return GroupError::kUnreleasedInstanceId;
    auto node = group_.members.extract(former);
    node.key() = id;
    node.mapped().epoch = kJoinEpoch;
    group_.members.insert(std::move(node));
    ++revision_;
    return GroupError::kNone;
  }
  if (group_.members.size() >= kMaxMembers) return GroupError::kGroupMaxSizeReached;
  member_bytes_ += (group_.members[id] = {.instance = instance}).bytes();
  ++revision_;
  return GroupError::kNone;
}

void AssignedMembers::update(AssignedMember& member, MemberHeartbeat& request) {
  if (request.bytes() == 0 && !request.topics && !request.matched && !request.assignor && !request.rebalance_timeout) {
    return;
  }
  member_bytes_ -= member.bytes();
  Subscription& subscription = member.subscription;
  bool moves = take_field(subscription.topics, request.topics);
  moves |= take_field(subscription.matched, request.matched);
  if (request.assignor) {
    const std::string_view before = group_.assignor();
    if (take_field(subscription.assignor, request.assignor)) ++revision_;
    moves |= group_.assignor() != before;
  }
  if (take_field(subscription.pattern, request.pattern)) ++revision_;
  if (take_field(member.rack, request.rack)) ++revision_;
  if (take_field(member.rebalance_timeout, request.rebalance_timeout)) ++revision_;
  if (request.epoch == kJoinEpoch) {
    member.client_id = std::move(request.client_id);
    member.client_host = std::move(request.client_host);
    member.protocols = std::move(request.protocols);
    if (member.revoking.empty()) member.revoke_by.reset();
    ++revision_;
  }
  member_bytes_ += member.bytes();
  if (moves) begin_epoch();
}

void AssignedMembers::share_new_topics(const AssignedMember& finder, const MemberHeartbeat& request,
                                       const metadata::View& view) {
  TopicNames found;
  std::ranges::set_difference(*request.matched, finder.subscription.matched, std::back_inserter(found));
  std::erase_if(found, [this](const std::string& name) { return group_.topics.contains(name); });
  if (found.empty()) return;
  const std::string& pattern = request.pattern ? *request.pattern : finder.subscription.pattern;
  const std::size_t bytes = bytes_of_names(found);
  for (auto& [id, other] : group_.members) {
    const bool is_current = other.matched_at && other.topics_at_match == view.topic_count();
    if (&other == &finder || other.subscription.pattern != pattern || is_current) continue;
    if (member_bytes_ + request.bytes() + bytes > kMaxGroupBytes) return;
    TopicNames matched;
    std::ranges::set_union(other.subscription.matched, found, std::back_inserter(matched));
    member_bytes_ += bytes_of_names(matched) - bytes_of_names(other.subscription.matched);
    other.subscription.matched = std::move(matched);
    other.matched_at.reset();
  }
}

std::size_t AssignedMembers::growth_in(const metadata::View& view) const {
  const bool is_current = group_.assignment_epoch == group_.epoch && checked_ && checked_->same_partitions(view);
  return is_current ? 0 : kPartitionBytes * group_.partitions_added_in(view);
}

void AssignedMembers::refresh_targets(const metadata::ViewPtr& view, io::TimePoint now) {
  const bool checked = checked_ == view || (checked_ && checked_->same_partitions(*view));
  checked_ = view;
  if (!checked && group_.assignment_epoch == group_.epoch && group_.topics_differ_in(*view)) begin_epoch();
  if (group_.assignment_epoch == group_.epoch || now < next_assignment_) return;
  const std::size_t work = group_.assign(*view);
  next_assignment_ = now + kPausePerWork * static_cast<std::int64_t>(work > kUnpacedWork ? work : 0);
  count_partitions();
  ++revision_;
}

bool AssignedMembers::reconcile(AssignedMember& member, const MemberHeartbeat& request, io::TimePoint now) {
  if (group_.is_settled(member) || may_own_any(request, member.revoking)) return false;
  if (!member.revoking.empty()) ++revision_;
  free_partitions(member.revoking);
  member.revoke_by.reset();
  for (auto at = member.assigned.begin(); at != member.assigned.end();) {
    const auto partition = at++;
    if (!std::ranges::binary_search(member.target, partition->first)) {
      member.revoking.insert(member.assigned.extract(partition));
    }
  }
  bool changed = !member.revoking.empty();
  if (member.epoch > kJoinEpoch && may_own_any(request, member.revoking)) {
    member.revoke_by = now + member.rebalance_timeout;
    note_deadlines(member);
    ++revision_;
    return true;
  }
  free_partitions(member.revoking);
  if (member.epoch != group_.assignment_epoch) {
    // A join may arrive late, after its retry has already told the member its epoch.
    member.previous_epoch = request.epoch == kJoinEpoch ? member.epoch : request.epoch;
    member.epoch = group_.assignment_epoch;
    ++revision_;
  }
  for (const TopicPartition& partition : member.target) {
    const bool is_free = group_.type == GroupType::kShare || taken_.insert(partition).second;
    if (is_free && member.assigned.emplace(partition, member.epoch).second) changed = true;
  }
  if (changed) ++revision_;
  return changed;
}

bool AssignedMembers::must_rejoin(const std::string& id, const metadata::ViewPtr& view, io::TimePoint now) {
  refresh_targets(view, now);
  AssignedMember& member = group_.members.at(id);
  member.expires = now + member.session_timeout;
  if (group_.is_settled(member)) return false;
  // An eager consumer stops at each join, so it waits until all its new partitions are free.
  const auto is_pending = [&](const auto& one) { return !member.assigned.contains(one) && taken_.contains(one); };
  const bool only_waits = member.epoch == group_.assignment_epoch && member.revoking.empty();
  if (only_waits && std::ranges::any_of(member.target, is_pending)) return false;
  if (!member.revoke_by) member.revoke_by = now + member.rebalance_timeout;
  note_deadlines(member);
  return true;
}

GroupError AssignedMembers::may_commit(const std::string& id, std::int32_t epoch,
                                       const TopicPartitions& partitions) const {
  if (group_.type == GroupType::kShare) return GroupError::kGroupIdNotFound;
  if (epoch < 0 && group_.members.empty()) return GroupError::kNone;
  const auto found = group_.members.find(id);
  if (found == group_.members.end()) return GroupError::kUnknownMemberId;
  const AssignedMember& member = found->second;
  const auto had_then = [&](const TopicPartition& partition) {
    const OwnedPartitions& owned = member.assigned.contains(partition) ? member.assigned : member.revoking;
    return owned.contains(partition) && owned.at(partition) <= epoch;
  };
  if (epoch == member.epoch || (epoch < member.epoch && std::ranges::all_of(partitions, had_then))) {
    return GroupError::kNone;
  }
  return member.is_classic() ? GroupError::kIllegalGeneration : GroupError::kStaleMemberEpoch;
}

// Leaving.

HeartbeatResult AssignedMembers::depart(const MemberHeartbeat& request) {
  if (const GroupError error = group_.check(request.member); error != GroupError::kNone) return {.error = error};
  if (request.epoch == kLeaveEpoch) {
    remove(request.member.id);
    return {.epoch = kLeaveEpoch};
  }
  AssignedMember& member = group_.members.at(request.member.id);
  member.epoch = kAwayEpoch;
  member.revoke_by.reset();
  free_partitions(member.revoking);
  ++revision_;
  return {.epoch = kAwayEpoch};
}

GroupError AssignedMembers::leave(const MemberName& member) {
  const std::string* const found = member.id.empty() && member.instance ? group_.id_of(*member.instance) : &member.id;
  if (found == nullptr || group_.type == GroupType::kShare) return GroupError::kUnknownMemberId;
  return depart({.member = {*found, member.instance}, .epoch = kLeaveEpoch}).error;
}

void AssignedMembers::remove(const std::string& id) {
  AssignedMember& member = group_.members.at(id);
  free_partitions(member.assigned);
  free_partitions(member.revoking);
  member_bytes_ -= member.bytes();
  partitions_ -= member.target.size();
  group_.members.erase(id);
  ++revision_;
  if (!can_become_classic()) begin_epoch();  // otherwise the classic group rebalances
  if (!group_.members.empty()) return;
  group_.assignment_epoch = group_.epoch;
  group_.topics.clear();
  checked_.reset();
}

bool AssignedMembers::can_become_classic() const {
  return !group_.members.empty() && std::ranges::all_of(std::views::values(group_.members), [this](const auto& member) {
    return member.is_classic() && member.epoch == group_.epoch && member.revoking.empty();
  });
}

void AssignedMembers::tick(io::TimePoint now) {
  next_deadline_.reset();
  std::vector<std::string> late;
  for (const auto& [id, member] : group_.members) {
    if (member.expires <= now || (member.revoke_by && *member.revoke_by <= now)) {
      late.push_back(id);
    } else {
      note_deadlines(member);
    }
  }
  for (const std::string& id : late) remove(id);
}

// Bookkeeping.

void AssignedMembers::free_partitions(OwnedPartitions& partitions) {
  for (const auto& [partition, since] : partitions) taken_.erase(partition);
  partitions.clear();
}

void AssignedMembers::begin_epoch() {
  ++group_.epoch;
  ++revision_;
}

void AssignedMembers::note_deadlines(const AssignedMember& member) {
  next_deadline_ =
      std::min({member.expires, member.revoke_by.value_or(member.expires), next_deadline_.value_or(member.expires)});
}

void AssignedMembers::count_partitions() {
  partitions_ = 0;
  for (const auto& [id, member] : group_.members) partitions_ += member.target.size();
}

}  // namespace walrus::consumer_groups
