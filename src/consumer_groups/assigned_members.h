// Moves the members of an AssignedGroup towards their targets, one heartbeat at a time (docs/internals/adr/0035):
//
//   the member is told what to give up → it confirms → it gets the target's epoch, and the partitions that are free
//
// In a consumer group a partition has at most one member, counting those that are giving it up. No member waits for
// another except for a partition that moves between them. Members of a share group get their targets at once.
//
// Pure: each call is given the time and the view. tick() must run at next_deadline(). A result must not reach its
// member before the group is stored at revision().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "consumer_groups/assigned_group.h"

namespace walrus::consumer_groups {

class AssignedMembers {
 public:
  /// Continues the group. The timeouts of its members restart.
  AssignedMembers(AssignedGroup group, io::TimePoint now);

  HeartbeatResult heartbeat(MemberHeartbeat request, const metadata::ViewPtr& view, io::TimePoint now);
  /// The heartbeat of a classic member. True if it has to join again, since its assignment is to change.
  /// REQUIRES: `id` is a member.
  bool must_rejoin(const std::string& id, const metadata::ViewPtr& view, io::TimePoint now);
  /// An operator may name a static member by its instance id alone.
  GroupError leave(const MemberName& member);
  /// An older epoch suffices for partitions that the member has had since then.
  GroupError may_commit(const std::string& id, std::int32_t epoch, const TopicPartitions& partitions) const;
  void tick(io::TimePoint now);
  /// May be earlier than any actual deadline.
  std::optional<io::TimePoint> next_deadline() const { return next_deadline_; }

  const AssignedGroup& group() const { return group_; }
  std::uint64_t revision() const { return revision_; }
  /// Approximate memory use.
  std::size_t bytes() const { return member_bytes_ + kPartitionBytes * partitions_; }
  /// The bytes that the next assignment adds for partitions which the topics have got since the last one.
  std::size_t growth_in(const metadata::View& view) const;
  /// All members are classic ones that know the group's epoch and have nothing to give up.
  bool can_become_classic() const;

 private:
  static constexpr std::size_t kPartitionBytes = 160;

  /// Checks who the sender is. A static member that returns takes the place of its former self.
  GroupError identify(const MemberHeartbeat& request);
  HeartbeatResult depart(const MemberHeartbeat& request);
  void update(AssignedMember& member, MemberHeartbeat& request);
  /// When a member's pattern is the first to match a topic, the topic is added for all members with that pattern, so
  /// that it is assigned only once. Each of these members matches the pattern with its own ACLs before it is told
  /// anything.
  void share_new_topics(const AssignedMember& finder, const MemberHeartbeat& request, const metadata::View& view);
  void refresh_targets(const metadata::ViewPtr& view, io::TimePoint now);
  /// True if the member's assignment has changed.
  bool reconcile(AssignedMember& member, const MemberHeartbeat& request, io::TimePoint now);
  void free_partitions(OwnedPartitions& partitions);
  void remove(const std::string& id);
  void begin_epoch();
  void note_deadlines(const AssignedMember& member);
  void count_partitions();

  AssignedGroup group_;
  std::set<TopicPartition> taken_;  // assigned or being revoked; empty in a share group
  std::uint64_t revision_ = 0;
  std::size_t member_bytes_ = 0;
  std::size_t partitions_ = 0;  // of all targets
  metadata::ViewPtr checked_;   // the view with which the group's topics were last compared
  io::TimePoint next_assignment_{};
  std::optional<io::TimePoint> next_deadline_;
};

}  // namespace walrus::consumer_groups
