// The state of a group whose coordinator assigns the partitions: a consumer group of KIP-848, or a share group.
// AssignedMembers changes it. Plain data; a copy describes the group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "consumer_groups/assignors.h"
#include "consumer_groups/group_messages.h"
#include "io/loop.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::consumer_groups {

using metadata::GroupType;

inline constexpr std::size_t kMaxMemberIdBytes = 320;

// Member epochs with a meaning of their own.
inline constexpr std::int32_t kJoinEpoch = 0;
inline constexpr std::int32_t kLeaveEpoch = -1;
inline constexpr std::int32_t kAwayEpoch = -2;  ///< a static member has left, and its partitions wait for it

using TopicNames = std::vector<std::string>;  ///< ascending, each once
/// Approximate memory use.
std::size_t bytes_of_names(const TopicNames& names);
/// A member's partitions, each with the member epoch since which the member has had it.
using OwnedPartitions = std::map<TopicPartition, std::int32_t>;

struct Subscription {
  TopicNames topics = {};
  std::string pattern = {};   ///< empty: none
  TopicNames matched = {};    ///< the topics that match the pattern and that the member may describe
  std::string assignor = {};  ///< empty: any

  TopicNames all_topics() const;
  friend bool operator==(const Subscription&, const Subscription&) = default;
};

struct AssignedMember {
  std::optional<std::string> instance = {};
  std::optional<std::string> rack = {};
  std::string client_id = {};
  std::string client_host = {};
  io::Duration session_timeout{};
  io::Duration rebalance_timeout{};
  Subscription subscription = {};
  std::vector<Protocol> protocols = {};  ///< only of a member that speaks the classic protocol

  std::int32_t epoch = kJoinEpoch;
  std::int32_t previous_epoch = kJoinEpoch;  ///< the member still sends this epoch if it has missed a response
  TopicPartitions target = {};
  OwnedPartitions assigned = {};
  OwnedPartitions revoking = {};  ///< nobody else gets these until the member confirms that it has given them up

  // Not stored.
  io::TimePoint expires = {};
  std::optional<io::TimePoint> revoke_by = {};  ///< the member is removed unless it has revoked by then
  std::optional<io::TimePoint> matched_at = {};
  std::size_t topics_at_match = 0;  ///< the number of topics in the cluster at matched_at

  bool is_classic() const { return !protocols.empty(); }
  TopicPartitions assignment() const;
  /// Approximate memory use, without its partitions.
  std::size_t bytes() const;
};

struct AssignedGroup {
  struct Topic {
    PartitionId id = {};
    std::uint32_t partitions = 0;  ///< 0: there is no such topic
    friend bool operator==(const Topic&, const Topic&) = default;
  };

  GroupType type = GroupType::kConsumer;
  std::int32_t epoch = 1;                                 ///< rises when members, subscriptions or topics change
  std::int32_t assignment_epoch = 1;                      ///< the epoch for which the targets were computed
  std::map<std::string, Topic, std::less<>> topics = {};  ///< the subscribed topics, as of assignment_epoch
  std::map<std::string, AssignedMember> members = {};     ///< by id

  /// The member has exactly its target.
  bool is_settled(const AssignedMember& member) const;
  /// Kafka's name of the state.
  const char* state_name() const;
  /// The assignor that most members ask for.
  std::string_view assignor() const;
  /// Null when no member has this instance id.
  const std::string* id_of(const std::string& instance) const;
  /// Finds a member by its id, or else by its instance id. Null for a new member.
  const AssignedMember* find(const MemberName& member) const;
  /// kNone if `member` is a current member, else the error for its request.
  GroupError check(const MemberName& member) const;

  bool topics_differ_in(const metadata::View& view) const;
  std::size_t partitions_added_in(const metadata::View& view) const;
  /// Computes the targets for the current epoch. Returns a measure of the work: partitions and subscriptions.
  std::size_t assign(const metadata::View& view);
};

/// ConsumerGroupHeartbeat or ShareGroupHeartbeat. A field that is missing has not changed.
struct MemberHeartbeat {
  GroupType type = GroupType::kConsumer;
  MemberName member = {};
  std::int32_t epoch = kJoinEpoch;
  std::string client_id = {};
  std::string client_host = {};
  io::Duration session_timeout{};
  io::Duration interval{};  ///< between the member's heartbeats
  std::optional<io::Duration> rebalance_timeout = {};
  std::optional<std::string> rack = {};
  std::optional<TopicNames> topics = {};
  std::optional<std::string> pattern = {};
  std::optional<TopicNames> matched = {};  ///< comes with each pattern
  std::optional<std::string> assignor = {};
  std::optional<TopicPartitions> owned = {};
  std::vector<Protocol> protocols = {};  ///< only if the heartbeat stands for a JoinGroup
  Sender sender = {};

  /// The heartbeat has all fields, as a member sends it after an error.
  bool is_full() const;
  /// The most that the heartbeat can add to the memory use of a group.
  std::size_t bytes() const;
  /// The bytes that the heartbeat adds to its member. At least 1 if it changes the topics, which may add partitions.
  std::size_t growth_of(const AssignedMember& known) const;
};

struct HeartbeatResult {
  GroupError error = GroupError::kNone;
  std::string message = {};
  std::int32_t epoch = 0;
  io::Duration interval{};
  std::optional<TopicPartitions> assignment = {};  ///< none: unchanged
  /// If not empty, nothing was executed: the caller matches this pattern with the member's ACLs, and calls again.
  std::string pattern_to_match = {};
};
using HeartbeatDone = std::move_only_function<void(HeartbeatResult)>;

}  // namespace walrus::consumer_groups
