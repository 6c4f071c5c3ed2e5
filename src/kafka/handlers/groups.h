// Handles the requests about consumer groups, by translating them into calls to the consumer_groups module.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "consumer_groups/coordinator.h"
#include "io/shard_directory.h"
#include "kafka/api.h"
#include "kafka/errors.h"
#include "kafka/messages/groups.h"
#include "kafka/messages/offsets.h"

namespace walrus::kafka {

/// Both enums use Kafka's error codes.
inline KafkaError code_of(consumer_groups::GroupError error) { return static_cast<KafkaError>(error); }

/// kGroupAuthorizationFailed unless the ACLs allow the caller this operation on the group.
inline KafkaError group_error(const Caller& caller, metadata::Operation operation, std::string_view group) {
  return caller.check(operation, metadata::Resource::kGroup, group) ? KafkaError::kNone
                                                                    : KafkaError::kGroupAuthorizationFailed;
}

inline consumer_groups::MemberName member_name(std::string_view id, std::optional<std::string_view> instance) {
  consumer_groups::MemberName name{.id = std::string(id)};
  if (instance) name.instance = std::string(*instance);
  return name;
}

consumer_groups::Sender sender_of(const Caller& caller);

/// Calls `method(group, arguments…, done)` of the group's coordinator, on its loop. `done` runs on the caller's loop.
void call_coordinator(const Context& context, std::string_view group, auto method, auto done, auto... arguments) {
  context.coordinators.post_to_owner(
      group, [method, name = std::string(group), back = io::on_loop(context.loop, std::move(done)),
              ... arguments = std::move(arguments)](consumer_groups::Coordinator& coordinator) mutable {
        (coordinator.*method)(name, std::move(arguments)..., std::move(back));
      });
}

/// As Coordinator::inspect(); `done` runs on the coordinator's loop.
void inspect_group(const Context& context, const std::string& group, consumer_groups::Coordinator::InspectDone done,
                   bool confirmed = false);

void handle_find_coordinator(const Context&, const Caller&, const FindCoordinatorRequest&, Responder);
void handle_join_group(const Context&, const Caller&, const JoinGroupRequest&, Responder);
void handle_sync_group(const Context&, const Caller&, const SyncGroupRequest&, Responder);
void handle_heartbeat(const Context&, const Caller&, const HeartbeatRequest&, Responder);
void handle_leave_group(const Context&, const Caller&, const LeaveGroupRequest&, Responder);
void handle_offset_commit(const Context&, const Caller&, const OffsetCommitRequest&, Responder);
void handle_txn_offset_commit(const Context&, const Caller&, const TxnOffsetCommitRequest&, Responder);
void handle_offset_fetch(const Context&, const Caller&, Owned<OffsetFetchRequest>, Responder);
void handle_offset_delete(const Context&, const Caller&, const OffsetDeleteRequest&, Responder);
/// Lists only the groups that this node coordinates: clients ask every node.
void handle_list_groups(const Context&, const Caller&, const ListGroupsRequest&, Responder);
void handle_describe_groups(const Context&, const Caller&, Owned<DescribeGroupsRequest>, Responder);
void handle_delete_groups(const Context&, const Caller&, Owned<DeleteGroupsRequest>, Responder);

}  // namespace walrus::kafka
