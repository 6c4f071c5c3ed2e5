// The commands about users and ACLs, as functions from one Access to the next, and its part of a snapshot. Pure.
//
// Failure: kExists, kNotFound; kInvalidArgument for a command that no Walrus program sends; kRefused when nobody could
// administer the cluster any more, or at the limit of users or ACLs. Nothing has changed then.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/access/access.h"

namespace walrus::metadata {

/// `before` may be null. `in_use`: the cluster has topics.
Result<AccessPtr> set_user(const AccessPtr& before, const SetUser& command, bool in_use);
Result<AccessPtr> delete_user(const AccessPtr& before, const DeleteUser& command);
Result<AccessPtr> change_acls(const AccessPtr& before, const ChangeRights& command, std::uint32_t level);

void write_acl(const Acl& from, Right& to);
Result<Acl> read_acl(const Right& from);
void write_credential(security::ScramHash hash, const security::ScramCredential& from, ScramCredential& to);

void write_access(const Access& from, Snapshot::Access& to);
/// kCorrupt for an invalid or duplicate user or ACL.
Result<AccessPtr> read_access(const Snapshot::Access& from);

}  // namespace walrus::metadata
