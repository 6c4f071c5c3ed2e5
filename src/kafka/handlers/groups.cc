// Handles group membership and the admin requests about groups. Committed offsets are in offsets.cc.
#include "kafka/handlers/groups.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "base/text_encoding.h"
#include "consumer_groups/coordinator.h"
#include "kafka/brokers.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/positioned_groups.h"
#include "kafka/handlers/share.h"
#include "kafka/handlers/transactions.h"
#include "kafka/redirects.h"
#include "metadata/await_barrier.h"
#include "metadata/scan.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::kafka {
namespace {

using consumer_groups::Coordinator;
using consumer_groups::GroupError;
using metadata::Operation;

/// The strings of the result are views into `group`.
DescribeGroupsResponse::Group described(const consumer_groups::GroupDescription& group) {
  DescribeGroupsResponse::Group to{
      .state = group.state, .protocol_type = group.protocol_type, .protocol = group.protocol};
  for (const consumer_groups::GroupDescription::Member& member : group.members) {
    to.members.push_back({.member = member.id,
                          .instance = member.instance,
                          .client_id = member.client_id,
                          .client_host = member.client_host,
                          .metadata = {member.metadata},
                          .assignment = {member.assignment}});
  }
  return to;
}

FindCoordinatorResponse::Coordinator find_coordinator(const Context& context, const Caller& caller, std::int8_t type,
                                                      std::string_view name) {
  FindCoordinatorResponse::Coordinator found{.name = std::string(name)};
  if (type == 1) {
    if (const Status allowed = caller.check(Operation::kDescribe, metadata::Resource::kTransactionalId, name);
        !allowed) {
      refuse(found, KafkaError::kTransactionalIdAuthorizationFailed, allowed.error().message());
    } else if (!context.metadata.view()->has(metadata::Feature::kTransactions)) {
      refuse(found, KafkaError::kCoordinatorNotAvailable, "transactions need the upgrade of all nodes");
    }
  } else if (type != 0) {
    refuse(found, KafkaError::kInvalidRequest, "only consumer groups and transactions have a coordinator");
  } else {
    found.error = group_error(caller, Operation::kDescribe, name);
  }
  if (found.error != KafkaError::kNone) return found;
  const metadata::ViewPtr view = context.metadata.view();
  NodeId coordinator = type == 1 ? transaction_coordinator(*view, name) : metadata::coordinator_of(*view, name);
  if (coordinator == context.self && context.metadata.contact().is_detached()) {
    coordinator = coordinator_elsewhere(context, *view, name);
  }
  const auto broker = find_broker(context, caller, *view, coordinator);
  if (!broker) {
    refuse(found, KafkaError::kCoordinatorNotAvailable,
           "its node has no such listener, or no node serves Kafka clients yet");
    return found;
  }
  return {.name = std::move(found.name), .node = broker->id, .host = broker->host, .port = broker->port};
}

JoinGroupResponse join_response(const consumer_groups::JoinResponse& result, std::int16_t version) {
  JoinGroupResponse response{.error = code_of(result.error),
                             .generation = result.generation,
                             .leader = result.leader,
                             .member = result.member,
                             .skip_assignment = result.skip_assignment};
  if (result.error == GroupError::kNone || version < 7) response.protocol = result.protocol;
  if (result.error == GroupError::kNone) response.protocol_type = result.protocol_type;
  for (const consumer_groups::JoinResponse::Member& member : result.members) {
    response.members.push_back({.member = member.id, .instance = member.instance, .metadata = {member.metadata}});
  }
  return response;
}

/// A case-insensitive filter of ListGroups. An empty one matches everything.
class WordFilter {
 public:
  explicit WordFilter(const std::vector<std::string_view>& words) {
    for (const std::string_view word : words) words_.insert(lower_case(word));
  }
  bool passes(std::string_view word) const { return words_.empty() || words_.contains(lower_case(word)); }

 private:
  std::set<std::string> words_;
};

GroupError plan_deletion(const consumer_groups::Membership& members, consumer_groups::ChangeWriter::Change& change) {
  change.set_forget(true);
  change.set_if_empty(true);
  return members.size() == 0 ? GroupError::kNone : GroupError::kNonEmptyGroup;
}

io::Flow<> await_join(const Context& context, std::string group, consumer_groups::JoinRequest join,
                      Responder responder) {
  responder.wait();
  const auto result =
      co_await ask_coordinator<consumer_groups::JoinResponse>(context, group, &Coordinator::join, std::move(join));
  responder.send(join_response(result, responder.version()));
}

io::Flow<> await_sync(const Context& context, std::string group, consumer_groups::SyncRequest sync,
                      Responder responder) {
  responder.wait();
  const auto result =
      co_await ask_coordinator<consumer_groups::SyncResponse>(context, group, &Coordinator::sync, std::move(sync));
  if (result.error != GroupError::kNone) co_return responder.send(SyncGroupResponse{.error = code_of(result.error)});
  responder.send(SyncGroupResponse{
      .assignment = {result.assignment}, .protocol_type = result.protocol_type, .protocol = result.protocol});
}

/// The groups of one shard that this node coordinates, from every `step`th stripe of the view, beginning with
/// `first`.
io::Flow<std::vector<consumer_groups::GroupSummary>> list_some_groups(const Context& context, std::size_t shard,
                                                                      std::size_t first, std::size_t step) {
  using Groups = std::vector<consumer_groups::GroupSummary>;
  co_return co_await context.coordinators.call<Groups>(
      context.loop, shard, [first, step](Coordinator& coordinator, auto done) {
        Groups listed;
        for (std::size_t stripe = first; stripe < metadata::View::kStripes; stripe += step) {
          coordinator.list(stripe, listed);
        }
        done(std::move(listed));
      });
}

/// The strings of `group_response` are views into `kept`.
io::Flow<> describe_group(const Context& context, const Caller& caller, consumer_groups::GroupDescription& kept,
                          DescribeGroupsResponse::Group& group_response) {
  const std::string_view name = group_response.name;
  group_response.error = group_error(caller, Operation::kDescribe, name);
  if (group_response.error != KafkaError::kNone) co_return;
  GroupError error = GroupError::kNone;
  std::tie(error, kept) = co_await ask_coordinator<std::pair<GroupError, consumer_groups::GroupDescription>>(
      context, name, &Coordinator::describe);
  if (error == GroupError::kNone) group_response = described(kept);
  group_response.name = name;
  group_response.error = code_of(error);
}

/// Corrects the state of the groups that their coordinator does not know, but that have been positioned.
io::Flow<> describe_positioned(const Context& context, DescribeGroupsResponse& response) {
  const metadata::ViewPtr view = context.metadata.view();
  const auto is_unknown = [&](const DescribeGroupsResponse::Group& group) {
    return group.error == KafkaError::kNone && group.state == "Dead" &&
           !metadata::find_consumer_group(*view, group.name);
  };
  if (std::ranges::none_of(response.groups, is_unknown)) co_return;
  const PositionedGroups positioned = co_await find_positioned_groups(context.loop, view);
  for (DescribeGroupsResponse::Group& group : response.groups) {
    if (is_unknown(group) && positioned.contains(group.name)) group.state = "Empty";
  }
}

/// The positioned groups that this node will coordinate.
io::Flow<std::vector<consumer_groups::GroupSummary>> list_positioned(const Context& context) {
  const metadata::ViewPtr view = context.metadata.view();
  const PositionedGroups positioned = co_await find_positioned_groups(context.loop, view);
  std::vector<consumer_groups::GroupSummary> listed;
  for (const auto& [name, partitions] : positioned) {
    if (metadata::find_consumer_group(*view, name) || metadata::coordinator_of(*view, name) != context.self) continue;
    listed.push_back({.name = name, .state = "Empty", .type = name_of(metadata::GroupType::kClassic)});
  }
  co_return listed;
}

io::Flow<> delete_group(const Context& context, const Caller& caller, const PositionedGroups& positioned,
                        DeleteGroupsResponse::Group& group_response) {
  const std::string& name = group_response.name;
  KafkaError error = group_error(caller, Operation::kDelete, name);
  if (error == KafkaError::kNone) error = co_await delete_share_queues(context, name);
  if (error == KafkaError::kNone) {
    error = code_of(co_await ask_coordinator<GroupError>(context, name, &Coordinator::change, plan_deletion));
  }
  const auto cursors = positioned.find(name);
  if (cursors != positioned.end() && (error == KafkaError::kNone || error == KafkaError::kGroupIdNotFound)) {
    error = co_await forget_in_partitions(context, name, cursors->second);
  }
  audit_change(context, caller, "delete group " + name, error);
  group_response.error = error;
}

}  // namespace

consumer_groups::Sender sender_of(const Caller& caller) {
  return {.source = caller.user ? caller.address + " (user " + caller.user->user + ")" : caller.address,
          .connection = caller.origin->connection};
}

void handle_find_coordinator(const Context& context, const Caller& caller, const FindCoordinatorRequest& request,
                             Responder responder) {
  FindCoordinatorResponse response;
  if (responder.version() < FindCoordinatorRequest::kManySince) {
    response.only = find_coordinator(context, caller, request.type, request.name);
  }
  for (const std::string_view name : request.names) {
    response.coordinators.push_back(find_coordinator(context, caller, request.type, name));
  }
  send_away_if_detached(context, caller);
  responder.send(response);
}

void handle_join_group(const Context& context, const Caller& caller, const JoinGroupRequest& request,
                       Responder responder) {
  KafkaError error = named_group_error(caller, Operation::kRead, request.group);
  if (error == KafkaError::kNone && request.protocols.size() > consumer_groups::kMaxProtocols) {
    error = KafkaError::kInconsistentGroupProtocol;
  }
  if (error != KafkaError::kNone) {
    return responder.send(join_response({.error = static_cast<GroupError>(error)}, responder.version()));
  }
  const std::chrono::milliseconds session(request.session_timeout_ms);
  consumer_groups::JoinRequest join{.member = member_name(request.member, request.instance),
                                    .client_id = caller.client_id,
                                    .client_host = '/' + caller.address,  // as Java writes an address
                                    .session_timeout = session,
                                    .rebalance_timeout = request.rebalance_timeout_ms < 0
                                                             ? session
                                                             : std::chrono::milliseconds(request.rebalance_timeout_ms),
                                    .protocol_type = std::string(request.protocol_type),
                                    .id_first = responder.version() >= 4,
                                    .can_skip_assignment = responder.version() >= 9,
                                    .sender = sender_of(caller),
                                    .initial_delay = context.options.initial_rebalance_delay};
  const std::string_view prefix = request.instance.value_or(caller.client_id);
  join.fresh_id = std::string(prefix.substr(0, 255)) + '-' + Uuid(context.loop.random(), context.loop.random()).hex();
  for (const JoinGroupRequest::Protocol& protocol : request.protocols) {
    join.protocols.push_back({.name = std::string(protocol.name), .metadata = std::string(protocol.metadata.view)});
  }
  context.rebalances->start(await_join(context, std::string(request.group), std::move(join), std::move(responder)));
}

void handle_sync_group(const Context& context, const Caller& caller, const SyncGroupRequest& request,
                       Responder responder) {
  if (responder.version() >= 5 && (!request.protocol_type || !request.protocol)) {
    return responder.send(SyncGroupResponse{.error = KafkaError::kInconsistentGroupProtocol});
  }
  if (const KafkaError error = named_group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    return responder.send(SyncGroupResponse{.error = error});
  }
  consumer_groups::SyncRequest sync{.member = member_name(request.member, request.instance),
                                    .generation = request.generation,
                                    .protocol_type = std::optional<std::string>(request.protocol_type),
                                    .protocol = std::optional<std::string>(request.protocol),
                                    .sender = sender_of(caller)};
  for (const SyncGroupRequest::Assignment& one : request.assignments) {
    sync.assignments.push_back({.member = std::string(one.member), .bytes = std::string(one.bytes.view)});
  }
  context.rebalances->start(await_sync(context, std::string(request.group), std::move(sync), std::move(responder)));
}

io::Flow<> handle_heartbeat(const Context& context, const Caller& caller, const HeartbeatRequest& request,
                            Responder responder) {
  if (const KafkaError error = named_group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    co_return responder.send(HeartbeatResponse{.error = error});
  }
  const GroupError error =
      co_await ask_coordinator<GroupError>(context, request.group, &Coordinator::heartbeat,
                                           member_name(request.member, request.instance), request.generation);
  responder.send(HeartbeatResponse{.error = code_of(error)});
}

io::Flow<> handle_leave_group(const Context& context, const Caller& caller, const LeaveGroupRequest& request,
                              Responder responder) {
  if (const KafkaError error = named_group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    co_return responder.send(LeaveGroupResponse{.error = error});
  }
  std::vector<consumer_groups::MemberName> members;
  if (responder.version() <= 2) members.push_back(member_name(request.member, {}));
  for (const LeaveGroupRequest::Member& member : request.members) {
    members.push_back(member_name(member.member, member.instance));
  }
  const auto [top_level_error, errors] = co_await ask_coordinator<std::pair<GroupError, std::vector<GroupError>>>(
      context, request.group, &Coordinator::leave, members);
  LeaveGroupResponse response{.error = code_of(top_level_error)};
  for (std::size_t i = 0; i < errors.size(); ++i) {
    if (responder.version() <= 2) response.error = code_of(errors[i]);
    response.members.push_back(
        {.member = std::move(members[i].id), .instance = std::move(members[i].instance), .error = code_of(errors[i])});
  }
  responder.send(response);
}

io::Flow<> handle_list_groups(const Context& context, const Caller& caller, const ListGroupsRequest& request,
                              Responder responder) {
  constexpr std::size_t kGroupsPerStep = 1'000;
  const std::size_t groups = context.metadata.view()->counted_usage()[metadata::Table::kConsumerGroups].entries;
  const std::size_t slices = std::min(1 + groups / kGroupsPerStep, metadata::View::kStripes);
  const WordFilter states(request.states);
  const WordFilter types(request.types);
  ListGroupsResponse response;
  const auto add = [&](std::vector<consumer_groups::GroupSummary> listed) {
    const bool sees_all = caller.may(Operation::kDescribe, metadata::Resource::kCluster);
    for (consumer_groups::GroupSummary& group : listed) {
      if (!states.passes(group.state) || !types.passes(group.type)) continue;
      if (!sees_all && !caller.may(Operation::kDescribe, metadata::Resource::kGroup, group.name)) continue;
      response.groups.push_back({std::move(group.name), std::move(group.protocol_type), group.state, group.type});
    }
  };
  const auto list = [&](std::size_t i) {
    return io::then(list_some_groups(context, i / slices, i % slices, slices), add);
  };
  const std::size_t scans = slices * context.coordinators.shards.size();
  if (!co_await for_each_item(context, caller, scans, Concurrency::kScans, list)) co_return;
  if (states.passes("Empty") && types.passes("classic")) add(co_await list_positioned(context));
  responder.send(response);
}

io::Flow<> handle_describe_groups(const Context& context, const Caller& caller, const DescribeGroupsRequest& request,
                                  Responder responder) {
  DescribeGroupsResponse response;
  for (const std::string_view name : request.groups) response.groups.push_back({.name = name});
  std::vector<consumer_groups::GroupDescription> kept(request.groups.size());
  const auto describe = [&](std::size_t i) { return describe_group(context, caller, kept[i], response.groups[i]); };
  if (!co_await for_each_item(context, caller, kept.size(), Concurrency::kLookups, describe)) co_return;
  co_await describe_positioned(context, response);
  co_await metadata::scan_in_steps(context.loop, kept.size(), [&](std::size_t i) {
    DescribeGroupsResponse::Group& group = response.groups[i];
    if (group.state == "Dead" && responder.version() >= 6) {
      refuse(group, KafkaError::kGroupIdNotFound, "there is no such classic group");
    }
    if (group.error == KafkaError::kNone) {
      group.operations = request.with_operations ? caller.allowed_operations(metadata::Resource::kGroup, group.name)
                                                 : kOperationsNotKnown;
    }
    return 1;
  });
  responder.send(response);
}

io::Flow<> handle_delete_groups(const Context& context, const Caller& caller, const DeleteGroupsRequest& request,
                                Responder responder) {
  DeleteGroupsResponse response;
  for (const std::string_view name : request.groups) response.groups.push_back({.name = std::string(name)});
  co_await metadata::await_barrier(context.metadata);  // if it fails, so does the coordinator's
  const PositionedGroups positioned = co_await find_positioned_groups(context.loop, context.metadata.view());
  const auto remove = [&](std::size_t i) { return delete_group(context, caller, positioned, response.groups[i]); };
  if (co_await for_each_change(context, caller, request.groups.size(), Concurrency::kChanges, remove)) {
    responder.send(response);
  }
}

}  // namespace walrus::kafka
