// Users and ACLs (docs/operating/security.md).
#include "admin/users.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "admin/typed_acls.h"
#include "base/limits.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "metadata/state/access/access_changes.h"
#include "protocol/name_word.h"
#include "protocol/words.h"
#include "security/scram.h"

namespace walrus::http {
namespace {

using metadata::Operation;
using metadata::Resource;

/// The ACL that the parameters describe, without its operation.
Result<metadata::Acl> acl_in(const Parameters& parameters) {
  metadata::Acl acl;
  WALRUS_ASSIGN(const std::string user, parameters.required("user"));
  acl.user = api::user_named(user);
  WALRUS_TRY(parameters.required("resource"));
  WALRUS_ASSIGN(const std::string resource,
                parameters.choice("resource", {"topic", "group", "cluster", "transactional-id"}));
  acl.resource = api::resource_named(resource).value_or(Resource::kTopic);
  WALRUS_ASSIGN(acl.prefixed, parameters.flag("prefixed"));
  WALRUS_ASSIGN(acl.deny, parameters.flag("deny"));
  acl.host = parameters.text("host").value_or(std::string(metadata::kAny));
  if (acl.resource != Resource::kCluster && !parameters.has("name")) WALRUS_TRY(parameters.required("name"));
  acl.name = parameters.text("name").value_or(std::string(metadata::kClusterName));
  return acl;
}

Status add_credentials(const Exchange& exchange, const std::string& password, metadata::SetUser& user) {
  if (const Status hidden = exchange.channel.check_private(); !hidden) {
    return fail(ErrorCode::kInvalidArgument, hidden.error().detail);
  }
  if (password.empty() || password.size() > limits::kMaxPasswordBytes || password.contains('\0')) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("a password has 1 to {} bytes, none of them zero", limits::kMaxPasswordBytes));
  }
  for (const security::ScramHash hash : security::kScramHashes) {
    metadata::write_credential(hash, security::new_credential(hash, password), *user.add_credentials());
  }
  return {};
}

}  // namespace

Handled list_users(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await described_cluster(exchange));
  co_return json_response(api::users_json(view->access(), exchange.authorizer().requires_login()));
}

Handled set_user(Exchange& exchange) {
  const Parameters& parameters = exchange.parameters;
  if (!protocol::can_be_named(exchange.name)) co_return fail(ErrorCode::kInvalidArgument, "a user's name is UTF-8");
  metadata::SetUser user;
  user.set_name(api::user_named(exchange.name));
  WALRUS_CO_ASSIGN(const bool administrator, parameters.flag("administrator"));
  user.set_administrator(administrator);
  WALRUS_CO_ASSIGN(const std::uint64_t rate, parameters.number("bytes_per_second", 0, UINT64_MAX, 0));
  if (parameters.has("bytes_per_second")) user.set_bytes_per_second(rate);
  const auto password = parameters.text("password");
  const bool is_own = user.name() == exchange.caller->user && exchange.caller->by_password();
  if (!password || is_own) user.set_must(metadata::SetUser::BE_KNOWN);
  // Authorize before hashing the password, which is slow.
  const bool only_password = is_own && !administrator && !user.has_bytes_per_second();
  WALRUS_CO_TRY(
      exchange.call().authorize(only_password ? access::Action::kChangeOwnPassword : access::Action::kAlterCluster));
  if (parameters.has("administrator") && !administrator &&
      api::is_administrator(exchange.authorizer().access(), user.name())) {
    co_return fail(ErrorCode::kRefused, "the user is an administrator through ACLs; revoke those");
  }
  if (password) WALRUS_CO_TRY(add_credentials(exchange, *password, user));
  co_return co_await changed_by(exchange, admin::set_user(exchange.call(), user));
}

Handled delete_user(Exchange& exchange) {
  return changed_by(exchange, admin::delete_user(exchange.call(), exchange.name));
}

Handled list_acls(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await described_cluster(exchange));
  co_return json_response({{"acls", api::acls_json(*view)}});
}

Handled change_acls(Exchange& exchange) {
  const bool grants = exchange.request.method == "POST";
  WALRUS_CO_ASSIGN(metadata::Acl acl, acl_in(exchange.parameters));
  WALRUS_CO_ASSIGN(const std::string operations, exchange.parameters.required("operation"));
  std::vector<metadata::Acl> acls;
  for (std::string_view rest = operations; !rest.empty();) {
    const std::string_view word = protocol::take_until(rest, ',');
    WALRUS_CO_ASSIGN(acl.operation, api::parse_operation(word));
    if (grants) WALRUS_CO_TRY(admin::check_new_acl(acl));
    if (std::ranges::count(acls, acl) == 0) acls.push_back(acl);
  }
  if (!grants) co_return co_await changed_by(exchange, admin::revoke_acls(exchange.call(), std::move(acls)));
  WALRUS_CO_ASSIGN(const bool for_future_user, exchange.parameters.flag("future_user"));
  co_return co_await changed_by(exchange, admin::grant_acls(exchange.call(), std::move(acls), for_future_user));
}

Handled check_access(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const metadata::Acl asked, acl_in(exchange.parameters));
  WALRUS_CO_ASSIGN(const std::string word, exchange.parameters.required("operation"));
  WALRUS_CO_ASSIGN(const Operation operation, api::parse_operation(word));
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await described_cluster(exchange));
  access::Caller caller{.address = asked.host, .user = admin::user_meant_by(*view, asked.user)};
  const bool has_password = view->access() && view->access()->users.contains(caller.user);
  if (caller.user.contains('=') && !has_password) exchange.authorizer().log_in_certificate(caller, caller.user);
  co_return json_response({{"allowed", exchange.authorizer().may(caller, operation, asked.resource, asked.name)}});
}

}  // namespace walrus::http
