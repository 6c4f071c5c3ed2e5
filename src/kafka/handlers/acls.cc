#include "kafka/handlers/acls.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "kafka/handlers/audited.h"
#include "kafka/handlers/joint_response.h"
#include "metadata/state/access_changes.h"

namespace walrus::kafka {

using metadata::AccessRight;
using metadata::Operation;
using metadata::Resource;

namespace {

constexpr std::string_view kPrincipalType = "User:";

PatternType pattern_of(const AccessRight& right) {
  return right.prefixed ? PatternType::kPrefixed : PatternType::kLiteral;
}
Permission permission_of(const AccessRight& right) { return right.deny ? Permission::kDeny : Permission::kAllow; }
std::string principal_of(const AccessRight& right) { return std::string(kPrincipalType) + right.user; }

bool name_matches(const AclFilter& filter, const AccessRight& right) {
  const bool same_kind = filter.pattern == PatternType::kAny || filter.pattern == PatternType::kMatch ||
                         filter.pattern == pattern_of(right);
  if (!same_kind || !filter.name) return same_kind;
  if (*filter.name == right.name) return true;
  if (filter.pattern != PatternType::kMatch) return false;
  return right.prefixed ? filter.name->starts_with(right.name) : right.name == metadata::kAny;
}

bool matches(const AclFilter& filter, const AccessRight& right) {
  const auto number_matches = [](std::int8_t wanted, auto number) {
    return wanted == kAnyNumber || wanted == static_cast<std::int8_t>(number);
  };
  return number_matches(filter.resource, right.resource) && number_matches(filter.operation, right.operation) &&
         (filter.permission == Permission::kAny || filter.permission == permission_of(right)) &&
         (!filter.principal || *filter.principal == principal_of(right)) &&
         (!filter.host || *filter.host == right.host) && name_matches(filter, right);
}

/// Those of a cluster in which everybody may do everything, too.
std::vector<AccessRight> find_rights(const metadata::View& view, const AclFilter& filter) {
  std::vector<AccessRight> found;
  const auto add = [&](const auto& rights) {
    std::ranges::copy_if(rights, std::back_inserter(found),
                         [&](const AccessRight& right) { return matches(filter, right); });
  };
  view.access() ? add(view.access()->rights) : add(metadata::all_rights(metadata::kAnonymous));
  return found;
}

Result<AccessRight> right_of(const CreateAclsRequest::Acl& acl) {
  const auto refuse_acl = [](const char* why) { return fail(ErrorCode::kInvalidArgument, why); };
  if (!acl.principal.starts_with(kPrincipalType)) return refuse_acl("a principal is User:NAME");
  const bool known_resource = acl.resource >= static_cast<std::int8_t>(Resource::kTopic) &&
                              acl.resource <= static_cast<std::int8_t>(Resource::kCluster);
  if (!known_resource) return refuse_acl("there are rights to topics, groups and the cluster");
  if (acl.pattern != PatternType::kLiteral && acl.pattern != PatternType::kPrefixed) {
    return refuse_acl("a pattern is literal or prefixed");
  }
  if (acl.permission != Permission::kAllow && acl.permission != Permission::kDeny) {
    return refuse_acl("a right is allowed or denied");
  }
  return AccessRight{.resource = static_cast<Resource>(acl.resource),
                     .prefixed = acl.pattern == PatternType::kPrefixed,
                     .name = std::string(acl.name),
                     .user = std::string(acl.principal.substr(kPrincipalType.size())),
                     .host = std::string(acl.host),
                     .operation = static_cast<Operation>(acl.operation),
                     .deny = acl.permission == Permission::kDeny};
}

std::string text_of(const AccessRight& right) {
  return fmt::format("{}{} {} {} {}{} from {}", right.deny ? "deny " : "", right.user,
                     access::word_for(right.operation), access::word_for(right.resource), right.name,
                     right.prefixed ? "…" : "", right.host);
}

}  // namespace

void answer_describe_acls(const Context& context, const Caller& caller, const DescribeAclsRequest& request,
                          Responder responder) {
  DescribeAclsResponse response;
  if (const Status allowed = caller.check(Operation::kDescribe, Resource::kCluster); !allowed) {
    refuse(response, allowed.error());
    return responder.send(response);
  }
  for (const AccessRight& right : find_rights(*context.metadata.view(), request.filter)) {
    const auto type = static_cast<std::int8_t>(right.resource);
    const bool same = !response.resources.empty() && response.resources.back().type == type &&
                      response.resources.back().name == right.name &&
                      response.resources.back().pattern == pattern_of(right);
    if (!same) response.resources.push_back({.type = type, .name = right.name, .pattern = pattern_of(right)});
    response.resources.back().acls.push_back({.principal = principal_of(right),
                                              .host = right.host,
                                              .operation = static_cast<std::int8_t>(right.operation),
                                              .permission = permission_of(right)});
  }
  responder.send(response);
}

void answer_create_acls(const Context& context, const Caller& caller, const CreateAclsRequest& request,
                        Responder responder) {
  CreateAclsResponse outline;
  outline.results.resize(request.acls.size());
  answer_jointly(std::move(outline), std::move(responder), [&](CreateAclsResponse& response, auto end) {
    for (std::size_t i = 0; i < request.acls.size(); ++i) {
      CreateAclsResponse::Result& place = response.results[i];
      const auto right = right_of(request.acls[i]);
      if (!may_administer(caller, right ? "grant " + text_of(*right) : "grant", place)) continue;
      if (!right) {
        refuse(place, KafkaError::kInvalidRequest, right.error().message());
      } else {
        metadata::Command command;
        metadata::write_right(*right, *command.mutable_change_rights()->add_add());
        context.metadata.propose(std::move(command), [&place, user = caller.user, text = text_of(*right),
                                                      done = end()](const Result<metadata::Applied>& applied) {
          const Status outcome = metadata::outcome_of(applied);
          if (!outcome) refuse(place, outcome.error());
          audit(user, "grant " + text, outcome);
          done();
        });
      }
    }
  });
}

void answer_delete_acls(const Context& context, const Caller& caller, const DeleteAclsRequest& request,
                        Responder responder) {
  DeleteAclsResponse outline;
  outline.results.resize(request.filters.size());
  answer_jointly(std::move(outline), std::move(responder), [&](DeleteAclsResponse& response, auto end) {
    for (std::size_t i = 0; i < request.filters.size(); ++i) {
      DeleteAclsResponse::Result& place = response.results[i];
      if (!may_administer(caller, "revoke", place)) continue;
      auto found = find_rights(*context.metadata.view(), request.filters[i]);
      if (found.empty()) continue;
      metadata::Command command;
      for (const AccessRight& right : found) {
        metadata::write_right(right, *command.mutable_change_rights()->add_remove());
      }
      context.metadata.propose(std::move(command), [&place, user = caller.user, found = std::move(found),
                                                    done = end()](const Result<metadata::Applied>& applied) {
        const Status outcome = metadata::outcome_of(applied);
        if (!outcome) refuse(place, outcome.error());
        for (const AccessRight& right : found) {
          audit(user, "revoke " + text_of(right), outcome);
          if (!outcome) continue;
          place.deleted.push_back({.resource = static_cast<std::int8_t>(right.resource),
                                   .name = right.name,
                                   .pattern = pattern_of(right),
                                   .principal = principal_of(right),
                                   .host = right.host,
                                   .operation = static_cast<std::int8_t>(right.operation),
                                   .permission = permission_of(right)});
        }
        done();
      });
    }
  });
}

}  // namespace walrus::kafka
