// The members of one consumer group and its rebalances, as in Kafka's classic group protocol:
//
//   empty → preparing → completing → stable        preparing: members join, until all are back or the time is up
//             ↑______________|___________|         completing: the leader assigns partitions; the others wait for them
//
// All members of a generation get the same generation, protocol and leader, and the leader gets the list of members.
// The generation never decreases.
//
// Pure: each call is given the time, and responses queue for take_responses(), so nothing calls back. tick() must run
// at next_deadline(). Memory is bounded by the limits in this file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "consumer_groups/group_messages.h"
#include "io/loop.h"

namespace walrus::consumer_groups {

using namespace std::chrono_literals;

inline constexpr std::size_t kMaxMembers = 4'096;                     ///< per group
inline constexpr std::size_t kMaxGroupBytes = std::size_t{16} << 20;  ///< member metadata and assignments
/// Existing members may grow a group to this size, so that new members cannot use up the space for their next
/// rebalance.
inline constexpr std::size_t kMaxGrownGroupBytes = 2 * kMaxGroupBytes;
inline constexpr std::size_t kMaxProtocols = 32;  ///< per member; clients offer a few
inline constexpr std::size_t kMaxProtocolTypeBytes = 249;
inline constexpr auto kMinSessionTimeout = 1s;
inline constexpr auto kMaxSessionTimeout = 30min;
/// However many members keep joining, the first rebalance waits at most this long, or the initial delay if longer.
inline constexpr auto kMaxInitialRebalanceDelay = 3s;

struct MemberState {
  std::optional<std::string> instance = {};
  std::string client_id = {};
  std::string client_host = {};
  io::Duration session_timeout{};
  io::Duration rebalance_timeout{};
  std::vector<Protocol> protocols = {};
  std::string assignment = {};
  io::TimePoint expires = {};  ///< ignored while the member waits for a response
  JoinDone join = {};          ///< while it waits for the others to join
  SyncDone sync = {};          ///< while it waits for its assignment

  bool knows(std::string_view protocol) const;
  const std::string& metadata_for(std::string_view protocol) const;
  std::size_t bytes() const;
};

class GroupMembers {
 public:
  enum class State { kEmpty, kPreparing, kCompleting, kStable };

  /// `generation`: the last one that the group had before.
  explicit GroupMembers(std::int32_t generation, std::string protocol_type = {})
      : generation_(generation), protocol_type_(std::move(protocol_type)) {}

  void join(JoinRequest request, io::TimePoint now, JoinDone done);
  /// The checks of a join other than that of the member's id.
  GroupError validate_join(const JoinRequest& request) const;
  void sync(SyncRequest request, io::TimePoint now, SyncDone done);
  GroupError heartbeat(const MemberName& member, std::int32_t generation, io::TimePoint now);
  GroupError leave(const MemberName& member, io::TimePoint now);
  /// Whether this member may commit offsets. Generation -1 is a client outside the group, which may commit only while
  /// the group has no members.
  GroupError may_commit(const MemberName& member, std::int32_t generation, io::TimePoint now);
  /// Expires sessions and rebalance phases that have timed out.
  void tick(io::TimePoint now);
  std::optional<io::TimePoint> next_deadline() const;
  /// What the request would add to bytes().
  std::size_t growth_by(const JoinRequest& request) const;
  std::size_t growth_by(const SyncRequest& request) const;

  /// A response that is ready. Calling it with kNone sends it; any other error is sent instead.
  using PendingResponse = std::move_only_function<void(GroupError error)>;
  std::vector<PendingResponse> take_responses() { return std::exchange(responses_, {}); }
  /// Responds to all waiting joins and syncs with this error.
  void fail_waiting(GroupError error);

  State state() const { return state_; }
  std::int32_t generation() const { return generation_; }
  /// Increases with each change that must be stored for the next coordinator before a member learns of it.
  std::uint64_t revision() const { return revision_; }
  /// Kafka's name of the state.
  const char* state_name() const;
  const std::string& protocol_type() const { return protocol_type_; }
  const std::string& protocol() const { return protocol_; }
  const std::string& leader() const { return leader_; }
  const std::map<std::string, MemberState>& members() const { return members_; }
  GroupDescription describe() const;
  /// Approximate memory use.
  std::size_t bytes() const { return bytes_ + kEntryBytes * (members_.size() + pending_ids_.size()); }

  /// The state with which another coordinator continues a group. The members' session timeouts restart.
  struct Handover {
    std::int32_t generation = 0;
    std::string protocol_type = {};
    std::string protocol = {};
    std::string leader = {};
    std::map<std::string, MemberState> members = {};
    bool rebalancing = false;  ///< the members have to join again, and the group waits for them
  };
  GroupMembers(Handover from, io::TimePoint now);

 private:
  static constexpr std::size_t kEntryBytes = 256;

  void join_as_new(JoinRequest request, io::TimePoint now, JoinDone done);
  void join_again(JoinRequest request, io::TimePoint now, JoinDone done);
  /// Adds the member to the next generation, and starts a rebalance if none is running.
  void join_rebalance(MemberState& member, io::TimePoint now, JoinDone done);
  void replace_static(const std::string& old_id, JoinRequest request, io::TimePoint now, JoinDone done);
  void add(const std::string& id, JoinRequest request, io::TimePoint now, JoinDone done);
  void wait_for_others(MemberState& member, JoinDone done);
  JoinResponse join_response_for(const std::string& id) const;
  SyncResponse sync_response_for(const MemberState& member) const;
  void update(MemberState& member, JoinRequest request);
  /// kNone if `member` is a current member, else the error for its request.
  GroupError check(const MemberName& member) const;
  const std::string* id_of(const std::string& instance) const;
  /// Finds a member by its id, or else by its instance id. Null for a new member.
  const MemberState* find(const MemberName& member) const;
  bool supports(const JoinRequest& request) const;
  bool all_support(std::string_view protocol) const;
  std::string choose_protocol() const;
  void remove(const std::string& id, GroupError error, io::TimePoint now);
  void prepare(io::TimePoint now);
  void complete_when_joined(io::TimePoint now);
  void begin_generation(io::TimePoint now);
  bool all_joined() const;
  io::Duration longest_rebalance() const;
  void touch(MemberState& member, io::TimePoint now) { member.expires = now + member.session_timeout; }
  void respond(JoinDone done, JoinResponse response);
  void respond(SyncDone done, SyncResponse response);

  State state_ = State::kEmpty;
  std::int32_t generation_;
  std::uint64_t revision_ = 0;
  std::string protocol_type_;
  std::string protocol_;
  std::string leader_;
  std::map<std::string, MemberState> members_;        // by id
  std::map<std::string, io::TimePoint> pending_ids_;  // ids given out but not yet used to join
  io::TimePoint not_before_{};                        // preparing: a new group waits for more members
  io::TimePoint phase_ends_{};                        // preparing, completing: late members are dropped then
  std::size_t bytes_ = 0;                             // of members_
  std::vector<PendingResponse> responses_;
};

}  // namespace walrus::consumer_groups
