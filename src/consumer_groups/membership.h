// The members of one group, whatever their protocol. Passes each request to GroupMembers or AssignedMembers, and
// changes between the two: the first member of KIP-848 makes a classic group a consumer group, and it is classic again
// when only classic members are left. A share group keeps its type until it is deleted.
//
// Pure: responses queue for take_responses(), and must wait until the group is stored at revision().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "consumer_groups/assigned_members.h"
#include "consumer_groups/consumer_protocol.h"
#include "consumer_groups/group_members.h"
#include "consumer_groups/silent_members.h"
#include "metadata.pb.h"
#include "peer.pb.h"

namespace walrus::consumer_groups {

class Membership {
 public:
  using PendingResponse = GroupMembers::PendingResponse;

  /// The membership of a new group.
  Membership() = default;
  Membership(const peer::GroupHandover& message, io::TimePoint now);
  /// Continues with the members that the metadata stores, if any. `silence`: see SilentMembers.
  Membership(const metadata::ConsumerGroup& stored, io::TimePoint now, io::Duration silence = {});
  peer::GroupHandover to_message() const;

  void heartbeat(MemberHeartbeat request, const metadata::ViewPtr& view, io::TimePoint now, HeartbeatDone done);
  /// Makes an unused group a share group. kGroupIdNotFound if it is another kind of group.
  GroupError make_share_group(io::TimePoint now);

  // As in GroupMembers.
  void join(JoinRequest request, const metadata::ViewPtr& view, io::TimePoint now, JoinDone done);
  void sync(SyncRequest request, const metadata::View& view, io::TimePoint now, SyncDone done);
  GroupError heartbeat(const MemberName& member, std::int32_t generation, const metadata::ViewPtr& view,
                       io::TimePoint now);
  GroupError leave(const MemberName& member, const metadata::View& view, io::TimePoint now);
  GroupError may_commit(const MemberName& member, std::int32_t generation,
                        const metadata::CommitOffsets::Change& change, const metadata::View& view, io::TimePoint now);
  void tick(const metadata::View& view, io::TimePoint now);
  std::optional<io::TimePoint> next_deadline() const;
  std::vector<PendingResponse> take_responses();
  void fail_waiting(GroupError error) { classic_.fail_waiting(error); }

  GroupType type() const { return assigned_ ? assigned_->group().type : GroupType::kClassic; }
  std::size_t size() const { return assigned_ ? assigned_->group().members.size() : classic_.members().size(); }
  /// The generation, or the group epoch of KIP-848. It never decreases, also when the type changes.
  std::int32_t generation() const { return assigned_ ? assigned_->group().epoch : classic_.generation(); }
  std::uint64_t revision() const {
    return revisions_before_ + (assigned_ ? assigned_->revision() : classic_.revision());
  }
  std::size_t bytes() const { return assigned_ ? assigned_->bytes() : classic_.bytes(); }
  /// About what the request would add to bytes(), without partitions. 0 for a member that repeats what the group has.
  std::size_t growth_by(const JoinRequest& request) const;
  std::size_t growth_by(const SyncRequest& request) const { return classic_.growth_by(request); }
  std::size_t growth_by(const MemberHeartbeat& request) const;
  /// What any request would add to bytes() because the group's topics have more partitions in `view`.
  std::size_t growth_in(const metadata::View& view) const { return assigned_ ? assigned_->growth_in(view) : 0; }
  std::string protocol_type() const { return assigned_ ? name_of(type()) : classic_.protocol_type(); }
  const char* state_name() const { return assigned_ ? assigned_->group().state_name() : classic_.state_name(); }
  /// Whether `id` is a member of a consumer group, and speaks the protocol of KIP-848.
  bool has_member_epoch(const std::string& id) const;
  /// Another coordinator can continue without a rebalance.
  bool can_hand_over() const { return assigned_ ? size() > 0 : classic_.state() == GroupMembers::State::kStable; }

  /// Exactly one of classic() and assigned() is not null.
  const GroupMembers* classic() const { return assigned_ ? nullptr : &classic_; }
  const AssignedGroup* assigned() const { return assigned_ ? &assigned_->group() : nullptr; }

  /// Nothing when the members' metadata does not tell.
  std::optional<std::set<std::string>> subscribed_topics() const;
  struct MemberSummary {
    std::string id;
    std::string client_id;
    std::string client_host;
    PartitionsByTopic partitions;
  };
  std::vector<MemberSummary> summarize(const metadata::View& view) const;

 private:
  HeartbeatResult execute(MemberHeartbeat request, const metadata::ViewPtr& view, io::TimePoint now);
  void become(AssignedMembers members);
  void become(GroupMembers members);
  void become_classic_if_due(const metadata::View& view, io::TimePoint now);
  template <class Response>
  void respond(std::move_only_function<void(Response)> done, Response response);

  GroupMembers classic_{0};  // empty while there is assigned_
  SilentMembers silent_;
  std::optional<AssignedMembers> assigned_;
  std::uint64_t revisions_before_ = 0;  // revisions up to the last change of type
  std::vector<PendingResponse> responses_;
  bool has_offsets_ = false;
};

}  // namespace walrus::consumer_groups
