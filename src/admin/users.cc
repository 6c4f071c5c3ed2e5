#include "admin/users.h"

#include <fmt/core.h>

#include <span>
#include <string_view>
#include <utility>

#include "admin/lockout.h"
#include "base/ip_address.h"
#include "base/limits.h"
#include "base/text_encoding.h"
#include "metadata/state/access/access_changes.h"
#include "metadata/state/access/provider_prefix.h"
#include "metadata/state/access/subject.h"
#include "security/scram.h"

namespace walrus::admin {
namespace {

using access::Action;

Status check_grants(const metadata::View& view, const std::vector<metadata::Acl>& acls) {
  for (const metadata::Acl& acl : acls) {
    WALRUS_TRY(check_new_acl(acl));
    WALRUS_TRY(check_denied_user(acl, view));
  }
  return {};
}

/// Adds as many of the first ACLs as fit one command, and returns their number.
std::size_t add_acls(AclChange change, std::span<const metadata::Acl> acls, metadata::ChangeRights& to) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < acls.size() && bytes < limits::kMaxCommandBytes / 2; ++count) {
    metadata::Right& written = change == AclChange::kGrant ? *to.add_add() : *to.add_remove();
    metadata::write_acl(acls[count], written);
    bytes += written.ByteSizeLong();
  }
  return count;
}

/// What the state machine would say.
Status check_applies(const metadata::View& view, const metadata::ChangeRights& change) {
  WALRUS_TRY(metadata::change_acls(view.access(), change, view.level()));
  return {};
}

bool removes_last_password(const metadata::View& view, const metadata::SetUser& change) {
  if (change.forget().empty()) return false;
  const Result<metadata::AccessPtr> after = metadata::set_user(view.access(), change, /*in_use=*/true);
  return after && !(*after)->users.contains(change.name());
}

Result<metadata::Command> plan_user_deletion(const metadata::View& view, const std::string& user) {
  metadata::Command command;
  command.mutable_delete_user()->set_name(user);
  WALRUS_TRY(check_no_lockout(view, command));
  return command;
}

}  // namespace

io::Flow<Status> set_user(Call call, metadata::SetUser user) {
  const bool own_password = call.caller && user.name() == call.caller->user &&
                            user.must() == metadata::SetUser::BE_KNOWN && !user.administrator() &&
                            !user.has_bytes_per_second() && user.forget().empty();
  user.set_secret(security::random_bytes(32));
  const bool takes_certificates = call.authorizer != nullptr && call.authorizer->takes_certificates();
  auto plan = [user = std::move(user), takes_certificates](const metadata::View& view) -> Result<metadata::Command> {
    // Kafka keeps the ACLs of a user who loses the last password. Here a certificate with that name would get them.
    if (takes_certificates && removes_last_password(view, user)) return plan_user_deletion(view, user.name());
    metadata::Command command;
    *command.mutable_set_user() = user;
    return command;
  };
  return change_cluster(std::move(call), own_password ? Action::kChangeOwnPassword : Action::kAlterCluster, {},
                        std::move(plan));
}

io::Flow<Status> delete_user(Call call, std::string user) {
  return change_cluster(std::move(call), Action::kAlterCluster, {},
                        [user = std::move(user)](const metadata::View& view) {
                          return plan_user_deletion(view, user_meant_by(view, user));
                        });
}

std::string user_meant_by(const metadata::View& view, std::string_view typed) {
  const bool is_user = view.access() && view.access()->users.contains(typed);
  return std::string(typed.substr(is_user ? 0 : metadata::user_type_length(typed)));
}

std::vector<metadata::Acl> acls_of(const metadata::View& view) {
  const auto& acls = view.access() ? view.access()->acls : metadata::all_acls(metadata::kAnonymous);
  return {acls.begin(), acls.end()};
}

Status check_new_acl(const metadata::Acl& acl) {
  if (acl.name.empty()) {
    return fail(ErrorCode::kInvalidArgument, "the name of the resource is empty; the literal name * means all");
  }
  metadata::Right written;
  metadata::write_acl(acl, written);
  WALRUS_TRY(metadata::read_acl(written));
  if (acl.host != metadata::kAny && !canonical_address(acl.host)) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the host '{}' is no IP address; names and networks match no client", acl.host));
  }
  const bool names_cluster = acl.name == metadata::kClusterName || (acl.name == metadata::kAny && !acl.prefixed);
  if (acl.resource == metadata::Resource::kCluster && !names_cluster) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("the name of the cluster is {}", metadata::kClusterName));
  }
  return {};
}

Status check_denied_user(const metadata::Acl& acl, const metadata::View& view) {
  using metadata::kGroupPrefix;
  if (!acl.deny || (view.access() && view.access()->users.contains(acl.user))) return {};
  const auto misspelt = [&acl](std::size_t replaced, std::string_view meant) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("a DENY for the user {} would match nobody; name {}{}",
                                                         acl.user, meant, acl.user.substr(replaced)));
  };
  if (const std::size_t type = metadata::user_type_length(acl.user); type > 0) return misspelt(type, "");
  if (lower_case(acl.user).starts_with(lower_case(kGroupPrefix)) && !acl.user.starts_with(kGroupPrefix)) {
    return misspelt(kGroupPrefix.size(), kGroupPrefix);
  }
  if (acl.user.ends_with(":*")) return misspelt(acl.user.size(), "its users or groups one by one");
  const std::string provider(metadata::provider_prefix_in(acl.user));
  if (provider.empty()) return {};
  const std::string group(kGroupPrefix);
  if (acl.user.starts_with(provider + group)) return misspelt(provider.size() + group.size(), group + provider);
  return {};
}

Result<metadata::Acl> checked_new_acl(Result<metadata::Acl> decoded) {
  if (decoded) WALRUS_TRY(check_new_acl(*decoded));
  return decoded;
}

std::string describe(AclChange change, const metadata::Acl& acl) {
  return fmt::format("{} {}{} {} {} {}{} from {}", change == AclChange::kGrant ? "grant" : "revoke",
                     acl.deny ? "deny " : "", acl.user, access::word_for(acl.operation), access::word_for(acl.resource),
                     acl.name, acl.prefixed ? "…" : "", acl.host);
}

io::Flow<ChangedAcls> change_some_acls(Call call, AclChange change, std::vector<metadata::Acl> acls) {
  if (acls.empty()) co_return ChangedAcls();
  const Result<metadata::ViewPtr> view = co_await current_view(call, Action::kAlterCluster);
  if (!view) co_return ChangedAcls{.rest = fail(view.error())};
  ChangedAcls changed;
  if (change == AclChange::kGrant) changed.rest = check_grants(**view, acls);
  while (changed.rest && changed.count < acls.size()) {
    metadata::Command command;
    const std::span<const metadata::Acl> left = std::span(acls).subspan(changed.count);
    const auto some = left.first(add_acls(change, left, *command.mutable_change_rights()));
    changed.rest = check_no_lockout(*call.metadata.view(), command);
    if (changed.rest && call.validate_only) {
      changed.rest = check_applies(*call.metadata.view(), command.change_rights());
    }
    if (changed.rest) changed.rest = co_await propose(call, fixed_plan(std::move(command)));
    if (changed.rest) changed.count += some.size();
    if (!call.change.empty()) continue;
    for (const metadata::Acl& acl : some) call.audit(describe(change, acl), changed.rest);
  }
  call.audit(changed.rest);
  co_return changed;
}

}  // namespace walrus::admin
