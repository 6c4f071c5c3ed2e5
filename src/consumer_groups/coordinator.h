// The group coordinator for Kafka clients. It serves the groups whose names map to this shard and that the metadata
// assigns to this node (metadata/state/consumer_groups/consumer_groups.h). Their offsets and members are stored in the
// metadata.
//
// A group is opened on first use: the metadata records this node as its coordinator, with a new epoch. Only this object
// can then change the group, until another node opens it. A generation is recorded before its members learn of it. So
// if two nodes both act as coordinator, the older one can neither commit offsets nor begin a generation.
//
// The members are recorded with each generation, and again with their assignments, so the next coordinator continues
// with them even after a crash. It opens the group without waiting for a request (GroupScan), and every member then
// has a whole session to find it. On a clean stop the next coordinators open the groups immediately.
//
// Errors: kNotCoordinator, the client must find the coordinator again; also returned while this node is cut off from
// the Raft leader · kCoordinatorNotAvailable, the client must retry · for a request that does not fit the GroupBudget,
// kCoordinatorLoadInProgress (kRebalanceInProgress in a sync), which clients retry, or kGroupMaxSizeReached if other
// groups of its own connection are the cause · the errors of Membership and ChangeWriter.
//
// Loop thread only; other loops use CoordinatorDirectory. Callbacks may run before the call returns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "consumer_groups/change_writer.h"
#include "consumer_groups/group_budget.h"
#include "consumer_groups/group_scan.h"
#include "consumer_groups/membership.h"
#include "io/callback_guard.h"
#include "io/loop.h"
#include "io/shard_directory.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "peer.pb.h"

namespace walrus::consumer_groups {

inline constexpr std::size_t kOpenGroupBytes = 4'096;  ///< charged per group with members, on top of their bytes
/// A shard opens this many groups more than its budget fits with members, so at its limit some can be unloaded.
inline constexpr std::size_t kMinEmptyGroups = 1'000;
inline constexpr std::size_t kMaxWaitingForOpen = 1'000;  ///< requests for a group that is being opened

class Coordinator {
 public:
  using Done = std::move_only_function<void(GroupError)>;

  /// Whether a group belongs to this shard.
  using Owns = std::function<bool(std::string_view group)>;

  /// The references must outlive the object.
  Coordinator(io::Loop& loop, metadata::MetadataClient& metadata, io::Transport& transport, NodeId self, Owns owns,
              std::size_t max_bytes = kLargestMemory.group_members);
  ~Coordinator();

  std::size_t memory_bytes() const { return budget_.bytes(); }

  void join(const std::string& group, JoinRequest request, JoinDone done);
  void sync(const std::string& group, SyncRequest request, SyncDone done);
  void heartbeat(const std::string& group, const MemberName& member, std::int32_t generation, Done done);
  /// The heartbeat of a member of a consumer group of KIP-848, or of a share group.
  void assigned_heartbeat(const std::string& group, MemberHeartbeat request, HeartbeatDone done);
  /// Receives the error of the whole request, or else one for each member.
  using LeaveDone = std::move_only_function<void(GroupError, std::vector<GroupError>)>;
  void leave(const std::string& group, std::vector<MemberName> members, LeaveDone done);

  /// Commits the change's positions; its group is filled in here. `classic_only`: the request's version is older than
  /// the errors about member epochs, so a member of KIP-848 gets kUnsupportedVersion.
  void commit(const std::string& group, MemberName member, std::int32_t generation, ChangeWriter::Change change,
              Done done, bool classic_only = false);
  /// Receives a view with all offsets of the group that were acknowledged before the call.
  using ReadDone = std::move_only_function<void(GroupError, metadata::ViewPtr)>;
  /// `confirmed`: the view is current even if this node was just replaced as the coordinator. That costs a barrier.
  void read(const std::string& group, ReadDone done, bool confirmed = false);
  /// Executes an admin change, such as a deletion. `plan` fills it in, or returns why the members prevent it.
  using Plan = std::move_only_function<GroupError(const Membership& members, ChangeWriter::Change& change)>;
  void change(const std::string& group, Plan plan, Done done);
  /// Creates an empty share group unless it exists. kNonEmptyGroup if it has members, kGroupIdNotFound for another
  /// type.
  void ensure_empty_share_group(const std::string& group, Done done);
  /// Like read(), but with the members, which are valid during the callback. Null: an error, or no such group.
  using InspectDone = std::move_only_function<void(GroupError, const Membership*, const metadata::ViewPtr&)>;
  void inspect(const std::string& group, InspectDone done, bool confirmed = false);
  /// Adds the groups of this shard that this node coordinates, from one stripe of the view.
  void list(std::size_t stripe, std::vector<GroupSummary>& groups);
  /// Describes a classic group. A group of another type is reported as not existing.
  void describe(const std::string& group, std::move_only_function<void(GroupError, GroupDescription)> done);

  /// Takes over a group from a node that is stopping.
  void take_over(const peer::GroupHandover& handover, Done done);
  /// Hands the groups over and accepts no more requests. `done` runs within limits::kCallTimeout.
  void stop(std::move_only_function<void()> done);

 private:
  struct Group;
  /// `group` is null when there is none, or on an error.
  using Work = std::move_only_function<void(Group* group, GroupError error)>;

  GroupError check_coordinator(std::string_view name) const;
  /// The group does not exist, but this node would be its coordinator.
  bool is_unknown(const std::string& name);
  Group* find(const std::string& name);
  /// Runs `work` with the group if it is open here, or has stored members and can be opened; otherwise with null.
  void with_active_group(const std::string& name, Work work);
  /// Like with_active_group(), but opens any group first, even a new one.
  void open_and_run(const std::string& name, Work work);
  /// Null when too many groups are open.
  Group* open(const std::string& name);
  void on_opened(const std::string& name, const Result<metadata::Applied>& applied);
  /// kNone if the request fits the budget. If it makes the group grow, its sender pays for the group from now on.
  /// `group` is null if the group does not exist yet.
  template <class Request>
  GroupError admit(Group* group, const Request& request);
  GroupError admit(Group* group, const Sender& sender, std::size_t growth);
  /// Sends the pending responses, once the generation and the members that they refer to are recorded.
  void flush_responses(Group& group);
  void record(Group& group);
  void set_timer(Group& group);
  void on_timer(const std::string& name);
  /// This node no longer coordinates the group: waiting requests get kNotCoordinator.
  void unload(const std::string& name);
  /// Unloads the groups without members that have not been used for `unused_for`, or were deleted.
  void unload_idle(io::Duration unused_for);
  /// Unloads idle groups, and opens those that have members in the metadata but are not open here.
  void sweep();
  void open_or_unload(const std::string& name, const std::shared_ptr<void>& until_open);
  void hand_over(const Group& group, std::shared_ptr<void> until_done);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  io::Transport& transport_;
  const NodeId self_;
  const Owns owns_;
  GroupBudget budget_;
  const std::size_t max_open_groups_ = budget_.max_bytes() / kOpenGroupBytes + kMinEmptyGroups;
  std::unordered_map<std::string, std::unique_ptr<Group>> groups_;
  io::TimePoint next_unloading_{};  // while groups_ is full
  bool stopping_ = false;
  ChangeWriter writer_;
  GroupScan scan_;
  std::size_t sweep_steps_ = 0;
  io::Timer sweep_;
  io::CallbackGuard guard_;
};

using CoordinatorDirectory = io::ShardDirectory<Coordinator>;

}  // namespace walrus::consumer_groups
