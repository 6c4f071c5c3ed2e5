// The requests of group members to their coordinator, and its responses. They own their strings, since a call may cross
// to another loop. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "io/loop.h"

namespace walrus::consumer_groups {

/// The values are Kafka's error codes.
enum class GroupError : std::int16_t {
  kNone = 0,
  kCoordinatorLoadInProgress = 14,  ///< try again here, after a pause
  kCoordinatorNotAvailable = 15,    ///< try again
  kNotCoordinator = 16,             ///< find the coordinator again
  kIllegalGeneration = 22,
  kInconsistentGroupProtocol = 23,
  kInvalidGroupId = 24,
  kUnknownMemberId = 25,
  kInvalidSessionTimeout = 26,
  kRebalanceInProgress = 27,
  kInvalidCommitOffsetSize = 28,
  kUnsupportedVersion = 35,
  kInvalidRequest = 42,
  kPolicyViolation = 44,  ///< the metadata has reached its budget
  kInvalidProducerEpoch = 47,
  kInvalidTxnState = 48,
  kInvalidProducerIdMapping = 49,
  kNonEmptyGroup = 68,
  kGroupIdNotFound = 69,
  kMemberIdRequired = 79,
  kGroupMaxSizeReached = 81,
  kFencedInstanceId = 82,
  kFencedMemberEpoch = 110,
  kUnreleasedInstanceId = 111,
  kStaleMemberEpoch = 113,
};

/// Whether a member that gets this error is no longer in the group.
constexpr bool expels_member(GroupError error) {
  using enum GroupError;
  return error == kUnknownMemberId || error == kFencedMemberEpoch || error == kFencedInstanceId ||
         error == kUnreleasedInstanceId || error == kGroupIdNotFound;
}

/// How a member identifies itself.
struct MemberName {
  std::string id = {};                       ///< empty: it has none yet
  std::optional<std::string> instance = {};  ///< group.instance.id of a static member; outlives its id
};

/// Who pays for the memory that a request takes (group_budget.h).
struct Sender {
  std::string source = {};  ///< the client's user and address
  std::uint64_t connection = 0;
};

/// An assignment strategy that a member supports, with the member's metadata for the group leader.
struct Protocol {
  std::string name = {};
  std::string metadata = {};
  friend bool operator==(const Protocol&, const Protocol&) = default;
};

/// Approximate memory use.
std::size_t bytes_of(const std::vector<Protocol>& protocols);

struct JoinRequest {
  MemberName member = {};
  std::string fresh_id = {};  ///< the id that the member gets if it has none
  std::string client_id = {};
  std::string client_host = {};
  io::Duration session_timeout{};
  io::Duration rebalance_timeout{};
  std::string protocol_type = {};
  std::vector<Protocol> protocols = {};  ///< in order of preference
  bool id_first = false;                 ///< a new member first gets its id, then joins with it
  bool can_skip_assignment = false;      ///< the client understands JoinResponse::skip_assignment
  Sender sender = {};
  io::Duration initial_delay = limits::kInitialRebalanceDelay;  ///< the node's setting

  std::size_t bytes() const;
};

struct JoinResponse {
  struct Member {
    std::string id = {};
    std::optional<std::string> instance = {};
    std::string metadata = {};
  };
  GroupError error = GroupError::kNone;
  std::int32_t generation = -1;
  std::string protocol_type = {};
  std::string protocol = {};
  std::string leader = {};
  std::string member = {};
  std::vector<Member> members = {};  ///< only for the leader
  bool skip_assignment = false;      ///< a static leader has rejoined, and the assignment still holds
};

struct SyncRequest {
  struct Assignment {
    std::string member = {};
    std::string bytes = {};
  };
  MemberName member = {};
  std::int32_t generation = -1;
  std::vector<Assignment> assignments = {};       ///< only from the leader
  std::optional<std::string> protocol_type = {};  ///< from the join response; not all clients send it
  std::optional<std::string> protocol = {};
  Sender sender = {};
};

struct SyncResponse {
  GroupError error = GroupError::kNone;
  std::string assignment = {};
  std::string protocol_type = {};
  std::string protocol = {};
};

struct GroupDescription {
  struct Member {
    std::string id = {};
    std::optional<std::string> instance = {};
    std::string client_id = {};
    std::string client_host = {};
    std::string metadata = {};
    std::string assignment = {};
  };
  std::string state = "Dead";  ///< Kafka's name of the state; "Dead": there is no such group
  std::string protocol_type = {};
  std::string protocol = {};
  std::vector<Member> members = {};
};

struct GroupSummary {
  std::string name = {};
  std::string protocol_type = {};
  std::string state = {};
  std::string type = {};
};

using JoinDone = std::move_only_function<void(JoinResponse)>;
using SyncDone = std::move_only_function<void(SyncResponse)>;

}  // namespace walrus::consumer_groups
