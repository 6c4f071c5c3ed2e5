// Changes users and ACLs, for every protocol (docs/operating/security.md). Works on any node.
//
// Failure: those of call.h; kInvalidArgument with the reason; kNotFound for an unknown user.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "admin/call.h"
#include "metadata/state/access/access.h"

namespace walrus::admin {

/// Creates or changes a user. A user who has logged in by password may change that password without any ACL.
io::Flow<Status> set_user(Call call, metadata::SetUser user);
/// `user` is read by user_meant_by().
io::Flow<Status> delete_user(Call call, std::string user);
/// People write the user `shop` also as `User:shop` or `user:shop`. A user with exactly that name comes first.
std::string user_meant_by(const metadata::View& view, std::string_view typed);

/// All ACLs. While the cluster has none of its own, the implicit ones that allow everything to everybody.
std::vector<metadata::Acl> acls_of(const metadata::View& view);
/// kInvalidArgument for an ACL that would match more than intended, or nothing. Existing ones stay valid, and can be
/// revoked.
Status check_new_acl(const metadata::Acl& acl);
/// kInvalidArgument for a DENY for `User:shop`, `group:staff` or `oidc:*`, which would keep nobody out.
Status check_denied_user(const metadata::Acl& acl, const metadata::View& view);
/// Passes a decoded ACL on, if check_new_acl() accepts it.
Result<metadata::Acl> checked_new_acl(Result<metadata::Acl> decoded);

enum class AclChange : bool { kGrant, kRevoke };
/// "grant alice read topic logs from *"
std::string describe(AclChange change, const metadata::Acl& acl);

struct ChangedAcls {
  std::size_t count = 0;  ///< this many of the first ACLs were granted or revoked
  Status rest = {};       ///< why the others were not
};
/// Uses as few commands as possible, one after the other, since each makes every node copy all ACLs. If the call does
/// not describe its change, the audit log gets a line for each ACL.
io::Flow<ChangedAcls> change_some_acls(Call call, AclChange change, std::vector<metadata::Acl> acls);

}  // namespace walrus::admin
