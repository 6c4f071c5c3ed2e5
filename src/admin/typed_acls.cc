#include "admin/typed_acls.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "admin/users.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "protocol/refusal_texts.h"

namespace walrus::admin {
namespace {

/// A DENY for `pay*` would be listed, and leave `payments` open. It is taken literally if something has that name.
Status check_is_no_pattern(const metadata::View& view, const metadata::Acl& acl) {
  using metadata::Resource;
  if (!acl.deny) return {};
  if (acl.user != metadata::kAny && acl.user.ends_with('*') &&
      !(view.access() && view.access()->users.contains(acl.user))) {
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("a DENY for the user {} would match nobody; name its users or groups one by one", acl.user));
  }
  if (!acl.name.contains('*') || (acl.name == metadata::kAny && !acl.prefixed)) return {};
  if (acl.resource == Resource::kTopic && view.find_topic(acl.name)) return {};
  if (acl.resource == Resource::kGroup && metadata::find_consumer_group(view, acl.name)) return {};
  return fail(ErrorCode::kInvalidArgument, fmt::format("{0} is not a pattern, so this DENY would match nothing; give a "
                                                       "prefix without * ({1}s PREFIX), or deny all ({1} *)",
                                                       acl.name, access::word_for(acl.resource)));
}

/// A DENY for `Intern` would be listed, and let `intern` go on.
Status check_user_exists(const Call& call, const metadata::View& view, const metadata::Acl& acl) {
  if (!acl.deny || acl.user == metadata::kAny || acl.user == metadata::kAnonymous) return {};
  if (call.authorizer == nullptr || call.authorizer->may_name_other_login(acl.user)) return {};
  if (view.access() && (view.access()->users.contains(acl.user) || view.access()->acls.contains(acl))) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("a DENY for the user {} would match nobody, since no user, certificate or token has that "
                          "name here. Check the spelling{}",
                          acl.user, protocol::kOrFutureUser));
}

/// Revokes the ACLs of the user that are `named`. Earlier versions stored ACLs for `User:shop` under that name, so both
/// spellings match.
io::Flow<Status> revoke_matching(Call call, std::string user, std::function<bool(metadata::Acl)> named,
                                 std::string if_none) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await current_view(call, access::Action::kAlterCluster));
  const std::string meant = user_meant_by(*view, user);
  std::vector<metadata::Acl> acls = acls_of(*view);
  std::erase_if(acls, [&](const metadata::Acl& acl) { return (acl.user != user && acl.user != meant) || !named(acl); });
  if (acls.empty()) {
    co_return call.audited(Status(fail(ErrorCode::kNotFound, fmt::format("user {} {}", meant, if_none))));
  }
  co_return (co_await change_some_acls(std::move(call), AclChange::kRevoke, std::move(acls))).rest;
}

}  // namespace

io::Flow<Status> grant_acls(Call call, std::vector<metadata::Acl> acls, bool for_future_user) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await current_view(call, access::Action::kAlterCluster));
  for (metadata::Acl& acl : acls) {
    acl.user = user_meant_by(*view, acl.user);
    Status matches = check_is_no_pattern(*view, acl);
    if (matches) matches = check_denied_user(acl, *view);
    if (matches && !for_future_user) matches = check_user_exists(call, *view, acl);
    if (!matches) co_return call.audited(matches);
  }
  co_return (co_await change_some_acls(std::move(call), AclChange::kGrant, std::move(acls))).rest;
}

io::Flow<Status> revoke_acls(Call call, std::vector<metadata::Acl> acls) {
  const std::string user = acls.empty() ? "" : acls.front().user;
  auto named = [user, acls = std::move(acls)](metadata::Acl acl) {
    acl.user = user;
    return std::ranges::count(acls, acl) > 0;
  };
  return revoke_matching(std::move(call), user, std::move(named), "has no such ACL, so nothing was removed");
}

io::Flow<Status> revoke_acls_of(Call call, std::string user) {
  return revoke_matching(std::move(call), std::move(user), [](const metadata::Acl&) { return true; }, "has no rights");
}

}  // namespace walrus::admin
