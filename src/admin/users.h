// Changes users and ACLs, for every protocol (docs/operating/security.md). Works on any node.
//
// Failure: those of call.h; kInvalidArgument with the reason; kNotFound for an unknown user.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "admin/call.h"
#include "metadata/state/access/access.h"

namespace walrus::admin {

/// Creates or changes a user. A user who has logged in by password may change that password without any ACL.
void set_user(const Call& call, metadata::SetUser user, io::Done done);
void delete_user(const Call& call, std::string user, io::Done done);
/// 0 removes the quota; that is no error for an unknown user.
void set_quota(const Call& call, std::string user, std::uint64_t bytes_per_second, io::Done done);

/// All ACLs. While the cluster has none of its own, the implicit ones that allow everything to everybody.
std::vector<metadata::Acl> acls_of(const metadata::View& view);
/// kInvalidArgument for an ACL that would match more than intended, or nothing. Existing ones stay valid, and can be
/// revoked.
Status check_new_acl(const metadata::Acl& acl);

enum class AclChange : bool { kGrant, kRevoke };
/// "grant alice read topic logs from *"
std::string describe(AclChange change, const metadata::Acl& acl);

/// The first `changed` ACLs were granted or revoked. `outcome` is about the others.
using AclsDone = std::move_only_function<void(std::size_t changed, const Status& outcome)>;
/// Uses as few commands as possible, one after the other, since each makes every node copy all ACLs. If the call does
/// not describe its change, the audit log gets a line for each ACL.
void change_acls(const Call& call, AclChange change, std::vector<metadata::Acl> acls, AclsDone done);

}  // namespace walrus::admin
