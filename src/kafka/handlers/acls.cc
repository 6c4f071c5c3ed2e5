#include "kafka/handlers/acls.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admin/users.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/joint_response.h"
#include "kafka_protocol/acls.h"

namespace walrus::kafka {

using metadata::Acl;
using metadata::Operation;
using metadata::Resource;

namespace {

PatternType pattern_of(const Acl& acl) { return acl.prefixed ? PatternType::kPrefixed : PatternType::kLiteral; }
Permission permission_of(const Acl& acl) { return acl.deny ? Permission::kDeny : Permission::kAllow; }
std::string principal_of(const Acl& acl) {
  return acl.user.starts_with(metadata::kGroupPrefix) ? acl.user : std::string(kPrincipalType) + acl.user;
}

bool name_matches(const AclFilter& filter, const Acl& acl) {
  const bool same_kind =
      filter.pattern == PatternType::kAny || filter.pattern == PatternType::kMatch || filter.pattern == pattern_of(acl);
  if (!same_kind || !filter.name) return same_kind;
  if (*filter.name == acl.name) return true;
  if (filter.pattern != PatternType::kMatch) return false;
  return acl.prefixed ? filter.name->starts_with(acl.name) : acl.name == metadata::kAny;
}

bool matches(const AclFilter& filter, const metadata::AccessPtr& access, const Acl& acl) {
  // The implicit ACLs that keep a cluster open match only a filter that names them. Kafka uses a setting for this,
  // which no filter finds. So tools assume that somebody has created each ACL that they find, and delete it with its
  // topic or because they do not manage it.
  const bool is_named = filter.principal && (!filter.name || *filter.name == acl.name);
  if (!is_named && metadata::is_implicit(access, acl)) return false;
  const auto number_matches = [](std::int8_t wanted, auto number) {
    return wanted == kAnyNumber || wanted == static_cast<std::int8_t>(number);
  };
  const bool of_user = !filter.principal || filter.principal == principal_of(acl) ||
                       filter.principal == std::string(kPrincipalType) + acl.user;
  return of_user && number_matches(filter.resource, acl.resource) && number_matches(filter.operation, acl.operation) &&
         (filter.permission == Permission::kAny || filter.permission == permission_of(acl)) &&
         (!filter.host || *filter.host == acl.host) && name_matches(filter, acl);
}

/// The ACLs that a request creates or deletes.
struct RequestedAcls {
  std::vector<Acl> acls = {};
  std::vector<std::size_t> results = {};  // for each ACL, its index in the response's results

  void add(Acl acl, std::size_t result) {
    acls.push_back(std::move(acl));
    results.push_back(result);
  }
};

void note_changed(CreateAclsResponse::Result&, const Acl&) {}
void note_changed(DeleteAclsResponse::Result& result, const Acl& acl) {
  result.deleted.push_back({.resource = static_cast<std::int8_t>(acl.resource),
                            .name = acl.name,
                            .pattern = pattern_of(acl),
                            .principal = principal_of(acl),
                            .host = acl.host,
                            .operation = static_cast<std::int8_t>(acl.operation),
                            .permission = permission_of(acl)});
}

template <class Response>
io::Flow<> change_acls(const Context& context, const Caller& caller, admin::AclChange change,
                       const RequestedAcls& requested, Response& response) {
  const admin::ChangedAcls changed =
      co_await admin::change_some_acls(admin_call(context, caller), change, requested.acls);
  for (std::size_t i = 0; i < requested.acls.size(); ++i) {
    auto& result = response.results[requested.results[i]];
    if (i < changed.count) {
      note_changed(result, requested.acls[i]);
    } else {
      refuse(result, changed.rest.error());
    }
  }
}

}  // namespace

void handle_describe_acls(const Context& context, const Caller& caller, const DescribeAclsRequest& request,
                          Responder responder) {
  DescribeAclsResponse response;
  if (!may_use_cluster(caller, Operation::kDescribe, response)) return responder.send(response);
  const metadata::ViewPtr view = context.metadata.view();
  for (const Acl& acl : admin::acls_of(*view)) {
    if (!matches(request.filter, view->access(), acl)) continue;
    const auto type = static_cast<std::int8_t>(acl.resource);
    const bool same = !response.resources.empty() && response.resources.back().type == type &&
                      response.resources.back().name == acl.name &&
                      response.resources.back().pattern == pattern_of(acl);
    if (!same) response.resources.push_back({.type = type, .name = acl.name, .pattern = pattern_of(acl)});
    response.resources.back().acls.push_back({.principal = principal_of(acl),
                                              .host = acl.host,
                                              .operation = static_cast<std::int8_t>(acl.operation),
                                              .permission = permission_of(acl)});
  }
  responder.send(response);
}

io::Flow<> handle_create_acls(const Context& context, const Caller& caller, const CreateAclsRequest& request,
                              Responder responder) {
  CreateAclsResponse response;
  RequestedAcls requested;
  const auto check = [&](std::size_t i) {
    CreateAclsResponse::Result& result = response.results.emplace_back();
    auto acl = admin::checked_new_acl(acl_of(request.acls[i]));
    const std::string change = acl ? admin::describe(admin::AclChange::kGrant, *acl) : "grant";
    if (!authorize_first(admin_call(context, caller, change), access::Action::kAlterCluster, {}, result)) return;
    if (!acl) return refuse(result, KafkaError::kInvalidRequest, acl.error().message());
    requested.add(*std::move(acl), i);
  };
  if (!co_await for_each_item(context, caller, request.acls.size(), Concurrency::kLookups, check)) co_return;
  co_await change_acls(context, caller, admin::AclChange::kGrant, requested, response);
  responder.send(response);
}

io::Flow<> handle_delete_acls(const Context& context, const Caller& caller, const DeleteAclsRequest& request,
                              Responder responder) {
  DeleteAclsResponse response;
  response.results.resize(request.filters.size());
  // On a node that lags, the filters would match too little.
  const auto view = co_await admin::current_view(admin_call(context, caller, "revoke"), access::Action::kAlterCluster);
  if (!view) {
    for (DeleteAclsResponse::Result& result : response.results) refuse(result, view.error());
    co_return responder.send(response);
  }
  RequestedAcls requested;
  std::vector<Acl> left = admin::acls_of(**view);
  // An ACL that several filters match is listed with the first one.
  const auto find = [&](std::size_t i) {
    std::erase_if(left, [&](const Acl& acl) {
      if (!matches(request.filters[i], (*view)->access(), acl)) return false;
      requested.add(acl, i);
      return true;
    });
  };
  if (!co_await for_each_item(context, caller, request.filters.size(), Concurrency::kScans, find)) co_return;
  co_await change_acls(context, caller, admin::AclChange::kRevoke, requested, response);
  responder.send(response);
}

}  // namespace walrus::kafka
