#include "admin/lockout.h"

#include <algorithm>
#include <set>

#include "metadata/state/access/access.h"
#include "metadata/state/access/access_changes.h"

namespace walrus::admin {
namespace {

/// Whether the ACL allows or denies administering the cluster.
bool is_about_administering(const metadata::Acl& acl) {
  return acl.resource == metadata::Resource::kCluster &&
         (acl.operation == metadata::Operation::kAlter || acl.operation == metadata::Operation::kAll);
}

bool all_administrators_are_denied(const metadata::Access& access) {
  std::set<std::string_view> allowed;
  std::set<std::string_view> denied;
  for (const metadata::Acl& acl : access.acls) {
    if (is_about_administering(acl) && acl.host == metadata::kAny) (acl.deny ? denied : allowed).insert(acl.user);
  }
  return denied.contains(metadata::kAny) || std::ranges::includes(denied, allowed);
}

}  // namespace

Status check_no_lockout(const metadata::View& view, const metadata::Command& command) {
  if (view.access() && all_administrators_are_denied(*view.access())) return {};  // the caller has an ACL with a host
  const Result<metadata::AccessPtr> after =
      command.has_delete_user() ? metadata::delete_user(view.access(), command.delete_user())
                                : metadata::change_acls(view.access(), command.change_rights(), view.level());
  if (!after || !all_administrators_are_denied(**after)) return {};  // the state machine reports its own errors
  return fail(ErrorCode::kRefused,
              "nobody could administer the cluster any more: a DENY applies to administrators, too");
}

metadata::Command end_lockout(const metadata::View& view, std::string_view user) {
  metadata::Command command;
  if (!view.access()) return command;
  for (const metadata::Acl& acl : view.access()->acls) {
    if (acl.deny && is_about_administering(acl) && (acl.user == user || acl.user == metadata::kAny)) {
      metadata::write_acl(acl, *command.mutable_change_rights()->add_remove());
    }
  }
  return command;
}

}  // namespace walrus::admin
