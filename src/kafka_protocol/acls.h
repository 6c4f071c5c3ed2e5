// Translates Kafka's ACLs. Pure; any thread.
#pragma once

#include <string_view>

#include "base/result.h"
#include "kafka_protocol/security.h"
#include "metadata/state/access/access.h"

namespace walrus::kafka {

inline constexpr std::string_view kPrincipalType = "User:";

/// kInvalidArgument for a principal, resource, pattern or permission of an unknown kind. See admin::check_new_acl(),
/// too.
Result<metadata::Acl> acl_of(const CreateAclsRequest::Acl& acl_request);

}  // namespace walrus::kafka
