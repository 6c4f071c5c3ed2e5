// Handles group membership and the admin requests about groups. Committed offsets are in offsets.cc.
#include "kafka/handlers/groups.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/text_encoding.h"
#include "consumer_groups/coordinator.h"
#include "kafka/brokers.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/share.h"
#include "kafka/handlers/transactions.h"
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
    } else if (context.metadata.view()->level() < metadata::kTransactionsLevel) {
      refuse(found, KafkaError::kCoordinatorNotAvailable, "transactions need the upgrade of all nodes");
    }
  } else if (type != 0) {
    refuse(found, KafkaError::kInvalidRequest, "only consumer groups and transactions have a coordinator");
  } else {
    found.error = group_error(caller, Operation::kDescribe, name);
  }
  if (found.error != KafkaError::kNone) return found;
  const metadata::ViewPtr view = context.metadata.view();
  const auto broker = find_broker(
      context, caller, *view, type == 1 ? transaction_coordinator(*view, name) : metadata::coordinator_of(*view, name));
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

}  // namespace

consumer_groups::Sender sender_of(const Caller& caller) {
  return {.source = caller.user ? caller.address + " (user " + caller.user->user + ")" : caller.address,
          .connection = caller.origin->connection};
}

void inspect_group(const Context& context, const std::string& group, Coordinator::InspectDone done, bool confirmed) {
  context.coordinators.post_to_owner(group,
                                     [group, confirmed, done = std::move(done)](Coordinator& coordinator) mutable {
                                       coordinator.inspect(group, std::move(done), confirmed);
                                     });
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
  responder.send(response);
}

void handle_join_group(const Context& context, const Caller& caller, const JoinGroupRequest& request,
                       Responder responder) {
  KafkaError error = group_error(caller, Operation::kRead, request.group);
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
  responder.wait();
  auto done = [responder = std::move(responder)](const consumer_groups::JoinResponse& result) mutable {
    responder.send(join_response(result, responder.version()));
  };
  call_coordinator(context, request.group, &Coordinator::join, std::move(done), std::move(join));
}

void handle_sync_group(const Context& context, const Caller& caller, const SyncGroupRequest& request,
                       Responder responder) {
  if (responder.version() >= 5 && (!request.protocol_type || !request.protocol)) {
    return responder.send(SyncGroupResponse{.error = KafkaError::kInconsistentGroupProtocol});
  }
  if (const KafkaError error = group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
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
  responder.wait();
  auto done = [responder = std::move(responder)](const consumer_groups::SyncResponse& result) mutable {
    if (result.error != GroupError::kNone) return responder.send(SyncGroupResponse{.error = code_of(result.error)});
    responder.send(SyncGroupResponse{
        .assignment = {result.assignment}, .protocol_type = result.protocol_type, .protocol = result.protocol});
  };
  call_coordinator(context, request.group, &Coordinator::sync, std::move(done), std::move(sync));
}

void handle_heartbeat(const Context& context, const Caller& caller, const HeartbeatRequest& request,
                      Responder responder) {
  if (const KafkaError error = group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    return responder.send(HeartbeatResponse{.error = error});
  }
  auto done = io::on_loop(context.loop, [responder = std::move(responder)](GroupError error) mutable {
    responder.send(HeartbeatResponse{.error = code_of(error)});
  });
  context.coordinators.post_to_owner(
      request.group, [group = std::string(request.group), member = member_name(request.member, request.instance),
                      generation = request.generation, done = std::move(done)](Coordinator& coordinator) mutable {
        coordinator.heartbeat(group, member, generation, std::move(done));
      });
}

void handle_leave_group(const Context& context, const Caller& caller, const LeaveGroupRequest& request,
                        Responder responder) {
  if (const KafkaError error = group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    return responder.send(LeaveGroupResponse{.error = error});
  }
  std::vector<consumer_groups::MemberName> members;
  if (responder.version() <= 2) members.push_back(member_name(request.member, {}));
  for (const LeaveGroupRequest::Member& member : request.members) {
    members.push_back(member_name(member.member, member.instance));
  }
  auto done = [responder = std::move(responder), members](GroupError top_level_error,
                                                          const std::vector<GroupError>& errors) mutable {
    LeaveGroupResponse response{.error = code_of(top_level_error)};
    for (std::size_t i = 0; i < errors.size(); ++i) {
      if (responder.version() <= 2) response.error = code_of(errors[i]);
      response.members.push_back({.member = std::move(members[i].id),
                                  .instance = std::move(members[i].instance),
                                  .error = code_of(errors[i])});
    }
    responder.send(response);
  };
  call_coordinator(context, request.group, &Coordinator::leave, std::move(done), std::move(members));
}

void handle_list_groups(const Context& context, const Caller& caller, const ListGroupsRequest& request,
                        Responder responder) {
  constexpr std::size_t kGroupsPerStep = 1'000;
  constexpr std::size_t kBuckets = metadata::View::kBuckets;
  const std::size_t groups = context.metadata.view()->counted_usage()[metadata::Table::kConsumerGroups].entries;
  const std::size_t slices = std::min(1 + groups / kGroupsPerStep, kBuckets);
  const auto filters = std::make_shared<const std::pair<WordFilter, WordFilter>>(request.states, request.types);
  auto list_slice = [&context, filters, slices](const Caller& requester, ListGroupsResponse& response, std::size_t i,
                                                Steps& steps) {
    auto add = io::on_loop(context.loop, [&requester, &response, filters,
                                          end = steps.call()](std::vector<consumer_groups::GroupSummary> listed) {
      const bool sees_all = requester.may(Operation::kDescribe, metadata::Resource::kCluster);
      for (consumer_groups::GroupSummary& group : listed) {
        if (!filters->first.passes(group.state) || !filters->second.passes(group.type)) continue;
        if (!sees_all && !requester.may(Operation::kDescribe, metadata::Resource::kGroup, group.name)) continue;
        response.groups.push_back({std::move(group.name), std::move(group.protocol_type), group.state, group.type});
      }
      end();
    });
    context.coordinators.post(i / slices, [add, first = i % slices, slices](Coordinator& coordinator) mutable {
      std::vector<consumer_groups::GroupSummary> listed;
      for (std::size_t bucket = first; bucket < kBuckets; bucket += slices) coordinator.list(bucket, listed);
      add(std::move(listed));
    });
  };
  respond_in_steps(context, caller, ListGroupsResponse(), std::move(responder),
                   slices * context.coordinators.shards.size(), Concurrency::kScans, std::move(list_slice));
}

void handle_describe_groups(const Context& context, const Caller& caller, Owned<DescribeGroupsRequest> request,
                            Responder responder) {
  const std::size_t count = request->groups.size();
  DescribeGroupsResponse outline;
  for (const std::string_view name : request->groups) outline.groups.push_back({.name = name});
  auto describe = [&context, request, version = responder.version(),
                   kept = std::vector<consumer_groups::GroupDescription>(count)](
                      const Caller& requester, DescribeGroupsResponse& response, std::size_t i, Steps& steps) mutable {
    DescribeGroupsResponse::Group& group_response = response.groups[i];
    group_response.error = group_error(requester, Operation::kDescribe, group_response.name);
    if (group_response.error != KafkaError::kNone) return;
    const std::int32_t operations = request->with_operations
                                        ? requester.allowed_operations(metadata::Resource::kGroup, group_response.name)
                                        : kOperationsNotKnown;
    auto done = [&group_response, &own = kept[i], name = group_response.name, version, operations, end = steps.call()](
                    GroupError error, consumer_groups::GroupDescription group) {
      own = std::move(group);
      if (error == GroupError::kNone) group_response = described(own);
      group_response.name = name;
      group_response.error = code_of(error);
      if (group_response.state == "Dead" && version >= 6) {
        refuse(group_response, KafkaError::kGroupIdNotFound, "there is no such classic group");
      }
      if (group_response.error == KafkaError::kNone) group_response.operations = operations;
      end();
    };
    call_coordinator(context, group_response.name, &Coordinator::describe, std::move(done));
  };
  respond_in_steps(context, caller, std::move(outline), std::move(responder), count, Concurrency::kLookups,
                   std::move(describe));
}

void handle_delete_groups(const Context& context, const Caller& caller, Owned<DeleteGroupsRequest> request,
                          Responder responder) {
  DeleteGroupsResponse outline;
  for (const std::string_view name : request->groups) outline.groups.push_back({.name = std::string(name)});
  auto remove = [&context](const Caller& requester, DeleteGroupsResponse& response, std::size_t i, Steps& steps) {
    DeleteGroupsResponse::Group& group_response = response.groups[i];
    group_response.error = group_error(requester, Operation::kDelete, group_response.name);
    if (group_response.error != KafkaError::kNone) return;
    delete_share_queues(
        context, requester, group_response.name, [&context, &group_response, end = steps.call()](KafkaError of_queues) {
          group_response.error = of_queues;
          if (of_queues != KafkaError::kNone) return end();
          auto done = [&group_response, end = end](GroupError error) {
            group_response.error = code_of(error);
            end();
          };
          call_coordinator(context, group_response.name, &Coordinator::change, std::move(done), plan_deletion);
        });
  };
  respond_in_steps(context, caller, std::move(outline), std::move(responder), request->groups.size(),
                   Concurrency::kChanges, remove);
}

}  // namespace walrus::kafka
