#include "kafka_protocol/acls.h"

#include <cstdint>
#include <string>

namespace walrus::kafka {

using metadata::Acl;
using metadata::Operation;
using metadata::Resource;

Result<Acl> acl_of(const CreateAclsRequest::Acl& acl_request) {
  const auto refuse_acl = [](const char* why) { return fail(ErrorCode::kInvalidArgument, why); };
  const bool of_group = acl_request.principal.starts_with(metadata::kGroupPrefix);
  if (!of_group && !acl_request.principal.starts_with(kPrincipalType)) {
    return refuse_acl("a principal is User:NAME or Group:NAME");
  }
  const bool known_resource = acl_request.resource >= static_cast<std::int8_t>(Resource::kTopic) &&
                              acl_request.resource <= static_cast<std::int8_t>(Resource::kTransactionalId);
  if (!known_resource) return refuse_acl("there are rights to topics, groups, transactional ids and the cluster");
  if (acl_request.pattern != PatternType::kLiteral && acl_request.pattern != PatternType::kPrefixed) {
    return refuse_acl("a pattern is literal or prefixed");
  }
  if (acl_request.permission != Permission::kAllow && acl_request.permission != Permission::kDeny) {
    return refuse_acl("a right is allowed or denied");
  }
  return Acl{.resource = static_cast<Resource>(acl_request.resource),
             .prefixed = acl_request.pattern == PatternType::kPrefixed,
             .name = std::string(acl_request.name),
             .user = std::string(acl_request.principal.substr(of_group ? 0 : kPrincipalType.size())),
             .host = std::string(acl_request.host),
             .operation = static_cast<Operation>(acl_request.operation),
             .deny = acl_request.permission == Permission::kDeny};
}

}  // namespace walrus::kafka
