// Members of consumer groups, and what operators see of groups. Their offsets are in offsets.cc.
#include "kafka/handlers/groups.h"

#include <chrono>
#include <memory>
#include <utility>

#include "coordinator/coordinator_calls.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/node_address.h"
#include "metadata/state/consumer_groups.h"

namespace walrus::kafka {
namespace {

using coordinator::Coordinator;
using coordinator::GroupError;
using metadata::Operation;

/// Its texts are views into `group`.
DescribeGroupsResponse::Group described(const coordinator::GroupDescription& group) {
  DescribeGroupsResponse::Group to{
      .state = group.state, .protocol_type = group.protocol_type, .protocol = group.protocol};
  for (const coordinator::GroupDescription::Member& member : group.members) {
    to.members.push_back({.member = member.id,
                          .instance = member.instance,
                          .client_id = member.client_id,
                          .client_host = member.client_host,
                          .metadata = {member.metadata},
                          .assignment = {member.assignment}});
  }
  return to;
}

}  // namespace

void answer_find_coordinator(const Context& context, const Caller& caller, const FindCoordinatorRequest& request,
                             Responder responder) {
  FindCoordinatorResponse response;
  if (request.type != 0) {
    // The one error at which librdkafka gives up at once, and does not wait for transactions to come.
    response.error = KafkaError::kTransactionalIdAuthorizationFailed;
    response.message = "transactions are not supported";
    return responder.send(response);
  }
  response.error = group_error(caller, Operation::kDescribe, request.name);
  if (response.error != KafkaError::kNone) return responder.send(response);
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::NodeInfo* node = view->find_node(metadata::coordinator_of(*view, request.name));
  if (node == nullptr || node->kafka_address.empty()) {
    response.error = KafkaError::kCoordinatorNotAvailable;
    response.message = "no node serves Kafka clients yet";
    return responder.send(response);
  }
  const NodeAddress address = parse_address(node->kafka_address);
  response.node = static_cast<std::int32_t>(node->id.value());
  response.host = std::string(address.host);
  response.port = address.port;
  responder.send(response);
}

void answer_join_group(const Context& context, const Caller& caller, const JoinGroupRequest& request,
                       Responder responder) {
  if (const KafkaError error = group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    return responder.send(JoinGroupResponse{.error = error});
  }
  if (request.protocols.size() > coordinator::kMaxProtocols) {
    return responder.send(JoinGroupResponse{.error = KafkaError::kInconsistentGroupProtocol});
  }
  const std::chrono::milliseconds session(request.session_timeout_ms);
  coordinator::JoinRequest join{.member = member_name(request.member, request.instance),
                                .client_id = caller.client_id,
                                .client_host = caller.address,
                                .session_timeout = session,
                                .rebalance_timeout = request.rebalance_timeout_ms < 0
                                                         ? session
                                                         : std::chrono::milliseconds(request.rebalance_timeout_ms),
                                .protocol_type = std::string(request.protocol_type),
                                .id_first = responder.version() >= 4};
  const std::string_view prefix = request.instance.value_or(caller.client_id);
  join.fresh_id = std::string(prefix.substr(0, 255)) + '-' + Uuid(context.loop.random(), context.loop.random()).hex();
  for (const JoinGroupRequest::Protocol& protocol : request.protocols) {
    join.protocols.push_back({.name = std::string(protocol.name), .metadata = std::string(protocol.metadata.view)});
  }
  responder.wait();
  auto done = context.groups.here([responder = std::move(responder)](const coordinator::JoinAnswer& answer) mutable {
    JoinGroupResponse response{.error = code_of(answer.error),
                               .generation = answer.generation,
                               .protocol = answer.protocol,
                               .leader = answer.leader,
                               .member = answer.member};
    for (const coordinator::JoinAnswer::Member& member : answer.members) {
      response.members.push_back({.member = member.id, .instance = member.instance, .metadata = {member.metadata}});
    }
    responder.send(response);
  });
  context.groups.on_group(request.group, [group = std::string(request.group), join = std::move(join),
                                          done = std::move(done)](Coordinator& coordinator) mutable {
    coordinator.join(group, std::move(join), std::move(done));
  });
}

void answer_sync_group(const Context& context, const Caller& caller, const SyncGroupRequest& request,
                       Responder responder) {
  if (const KafkaError error = group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    return responder.send(SyncGroupResponse{.error = error});
  }
  coordinator::SyncRequest sync{.member = member_name(request.member, request.instance),
                                .generation = request.generation};
  for (const SyncGroupRequest::Assignment& one : request.assignments) {
    sync.assignments.push_back({.member = std::string(one.member), .bytes = std::string(one.bytes.view)});
  }
  responder.wait();
  auto done = context.groups.here([responder = std::move(responder)](const coordinator::SyncAnswer& answer) mutable {
    responder.send(SyncGroupResponse{.error = code_of(answer.error), .assignment = {answer.assignment}});
  });
  context.groups.on_group(request.group, [group = std::string(request.group), sync = std::move(sync),
                                          done = std::move(done)](Coordinator& coordinator) mutable {
    coordinator.sync(group, std::move(sync), std::move(done));
  });
}

void answer_heartbeat(const Context& context, const Caller& caller, const HeartbeatRequest& request,
                      Responder responder) {
  if (const KafkaError error = group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    return responder.send(HeartbeatResponse{.error = error});
  }
  auto done = context.groups.here([responder = std::move(responder)](GroupError error) mutable {
    responder.send(HeartbeatResponse{.error = code_of(error)});
  });
  context.groups.on_group(request.group,
                          [group = std::string(request.group), member = member_name(request.member, request.instance),
                           generation = request.generation, done = std::move(done)](Coordinator& coordinator) mutable {
                            coordinator.heartbeat(group, member, generation, std::move(done));
                          });
}

void answer_leave_group(const Context& context, const Caller& caller, const LeaveGroupRequest& request,
                        Responder responder) {
  if (const KafkaError error = group_error(caller, Operation::kRead, request.group); error != KafkaError::kNone) {
    return responder.send(LeaveGroupResponse{.error = error});
  }
  std::vector<coordinator::MemberName> members;
  if (responder.version() <= 2) members.push_back(member_name(request.member, {}));
  for (const LeaveGroupRequest::Member& member : request.members) {
    members.push_back(member_name(member.member, member.instance));
  }
  auto done =
      context.groups.here([responder = std::move(responder), members](const std::vector<GroupError>& errors) mutable {
        LeaveGroupResponse response;
        if (responder.version() <= 2) response.error = code_of(errors.front());
        for (std::size_t i = 0; i < members.size(); ++i) {
          // Errors of the node, not of a member, are those of the whole request.
          const bool of_all =
              errors[i] == GroupError::kNotCoordinator || errors[i] == GroupError::kCoordinatorNotAvailable;
          if (of_all) response.error = code_of(errors[i]);
          response.members.push_back({.member = std::move(members[i].id),
                                      .instance = std::move(members[i].instance),
                                      .error = code_of(errors[i])});
        }
        responder.send(response);
      });
  context.groups.on_group(request.group, [group = std::string(request.group), members = std::move(members),
                                          done = std::move(done)](Coordinator& coordinator) mutable {
    coordinator.leave(group, std::move(members), std::move(done));
  });
}

void answer_list_groups(const Context& context, const Caller& caller, const ListGroupsRequest&, Responder responder) {
  ListGroupsResponse response;
  const metadata::ViewPtr view = context.metadata.view();
  for (const auto& bucket : view->buckets()) {
    for (const auto& [name, group] : bucket.consumer_groups) {
      if (metadata::coordinator_of(*view, name) != context.self) continue;
      if (group_error(caller, Operation::kDescribe, name) != KafkaError::kNone) continue;
      response.groups.push_back({.name = name, .protocol_type = group->protocol_type});
    }
  }
  responder.send(response);
}

void answer_describe_groups(const Context& context, const Caller& caller, Kept<DescribeGroupsRequest> request,
                            Responder responder) {
  const std::size_t count = request->groups.size();
  DescribeGroupsResponse outline;
  for (const std::string_view name : request->groups) outline.groups.push_back({.name = name});
  auto describe = [&context, request, kept = std::vector<coordinator::GroupDescription>(count)](
                      const Caller& asking, DescribeGroupsResponse& response, std::size_t i, Steps& steps) mutable {
    DescribeGroupsResponse::Group& place = response.groups[i];
    place.error = group_error(asking, Operation::kDescribe, place.name);
    if (place.error != KafkaError::kNone) return;
    auto done = context.groups.here([&place, &own = kept[i], name = place.name, end = steps.call()](
                                        GroupError error, coordinator::GroupDescription group) {
      own = std::move(group);
      if (error == GroupError::kNone) place = described(own);
      place.name = name;
      place.error = code_of(error);
      end();
    });
    context.groups.on_group(place.name,
                            [name = std::string(place.name), done = std::move(done)](Coordinator& coordinator) mutable {
                              coordinator.describe(name, std::move(done));
                            });
  };
  answer_in_steps(context, caller, std::move(outline), std::move(responder), count, AtOnce::kLookups,
                  std::move(describe));
}

void answer_delete_groups(const Context& context, const Caller& caller, Kept<DeleteGroupsRequest> request,
                          Responder responder) {
  DeleteGroupsResponse outline;
  for (const std::string_view name : request->groups) outline.groups.push_back({.name = std::string(name)});
  auto remove = [&context](const Caller& asking, DeleteGroupsResponse& response, std::size_t i, Steps& steps) {
    DeleteGroupsResponse::Group& place = response.groups[i];
    place.error = group_error(asking, Operation::kDelete, place.name);
    if (place.error != KafkaError::kNone) return;
    auto done = context.groups.here([&place, end = steps.call()](GroupError error) {
      place.error = code_of(error);
      end();
    });
    context.groups.on_group(place.name, [name = place.name, done = std::move(done)](Coordinator& coordinator) mutable {
      coordinator::ChangeWriter::Change change;
      change.set_forget(true);
      coordinator.change_empty(name, std::move(change), std::move(done));
    });
  };
  answer_in_steps(context, caller, std::move(outline), std::move(responder), request->groups.size(), AtOnce::kChanges,
                  remove);
}

}  // namespace walrus::kafka
