// Grants and revokes ACLs as people type them, for the text protocol and the HTTP API. A user may have Kafka's prefix
// (user_meant_by()). A change that would look as if it took access away, and take none, fails. Kafka's protocol has its
// own answers for these cases, and calls change_some_acls() itself.
//
// Failure: those of users.h.
#pragma once

#include <string>
#include <vector>

#include "admin/call.h"
#include "metadata/state/access/access.h"

namespace walrus::admin {

/// kInvalidArgument for a DENY whose user or resource was probably meant as a pattern. So is one for a name with which
/// nobody can log in here, unless it is `for_future_user`.
io::Flow<Status> grant_acls(Call call, std::vector<metadata::Acl> acls, bool for_future_user);
/// kNotFound if none of the ACLs exists. REQUIRES: all have the same user.
io::Flow<Status> revoke_acls(Call call, std::vector<metadata::Acl> acls);
/// kNotFound if the user has no ACL.
io::Flow<Status> revoke_acls_of(Call call, std::string user);

}  // namespace walrus::admin
