// Logging in and out (docs/operating/security.md, docs/operating/oauth.md).
#include <algorithm>
#include <chrono>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "http/identity.h"
#include "metadata/state/access/unknown_groups.h"

namespace walrus::http {
namespace {

constexpr std::size_t kShortIdDigits = 8;

Json single_sign_on_json(const access::IdentityProvider* provider) {
  if (provider == nullptr) return nullptr;
  const Result<std::string> url = provider->sign_in_url();
  if (url) return {{"url", *url}};
  return url.error().code == ErrorCode::kUnsupported ? Json() : Json{{"error", url.error().detail}};
}

/// Null unless the ALLOWs of another name than its user's apply to the client's certificate.
Json short_name_json(const Exchange& exchange) {
  const std::string& name = exchange.caller->name_in_acls();
  const metadata::AccessPtr& access = exchange.authorizer().access();
  return name == exchange.caller->user || (access && access->users.contains(name)) ? Json() : Json(name);
}

Response issue_token(Exchange& exchange) {
  const access::Caller& caller = *exchange.caller;
  std::int64_t seconds = std::chrono::seconds(limits::kTokenLife).count();
  if (caller.token) seconds = std::min(seconds, (caller.token->expires_ms - exchange.context.loop.wall_ms()) / 1'000);
  const std::string token =
      exchange.context.tokens.issue({.user = caller.user, .stored_key = caller.stored_key, .signed_in = caller.token});
  return json_response({{"user", caller.user}, {"token", token}, {"expires_in_seconds", seconds}});
}

}  // namespace

Handled get_login(Exchange& exchange) {
  using metadata::Operation;
  const access::Authorizer& authorizer = exchange.authorizer();
  const auto may = [&](Operation operation) {
    return authorizer.may(*exchange.caller, operation, metadata::Resource::kCluster, metadata::kClusterName);
  };
  const std::string& name = exchange.context.cluster_name;
  const std::span<const std::string> groups = exchange.caller->client().groups;
  const std::span<const std::string> known = metadata::known_groups(groups);
  co_return json_response(
      {{"user", exchange.caller->user},
       {"short_name", short_name_json(exchange)},
       {"address", exchange.caller->address},
       {"groups", std::vector(known.begin(), known.end())},
       {"has_unknown_groups", metadata::has_unknown_groups(groups)},
       {"logged_in", exchange.caller->logged_in()},
       {"by_oauth", exchange.caller->token != nullptr},
       {"needs_login", authorizer.needs_authentication(*exchange.caller)},
       {"has_users", metadata::has_users(authorizer.access())},
       {"full_api", check_full_api(exchange.request, exchange.context.port, exchange.open_to_all()).has_value()},
       {"may_describe_cluster", may(Operation::kDescribe)},
       {"may_alter_cluster", may(Operation::kAlter)},
       {"single_sign_on", single_sign_on_json(exchange.context.access.authenticator.provider)},
       {"cluster_name",
        name.empty() ? exchange.context.metadata.view()->cluster_id().hex().substr(0, kShortIdDigits) : name},
       {"node_id", exchange.context.self.value()}});
}

Handled log_in(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::string user, exchange.parameters.required("user"));
  WALRUS_CO_ASSIGN(const std::string password, exchange.parameters.required("password"));
  WALRUS_CO_TRY(co_await exchange.channel.log_in(user, password));
  if (!exchange.caller->by_password()) co_return fail(ErrorCode::kLoginFailed, "the cluster has no users");
  co_return issue_token(exchange);
}

Handled sign_in(Exchange& exchange) {
  if (!exchange.request.query().empty()) {
    co_return fail(ErrorCode::kInvalidArgument, "a code belongs in the body, since URLs are logged");
  }
  access::IdentityProvider::SignIn given;
  WALRUS_CO_ASSIGN(given.code, exchange.parameters.required("code"));
  WALRUS_CO_ASSIGN(given.verifier, exchange.parameters.required("code_verifier"));
  WALRUS_CO_ASSIGN(given.nonce, exchange.parameters.required("nonce"));
  WALRUS_CO_TRY(co_await exchange.channel.sign_in(std::move(given)));
  co_return issue_token(exchange);
}

Handled log_out(Exchange& exchange) {
  const std::string token = bearer_token(exchange.request);
  if (token.empty()) co_return fail(ErrorCode::kInvalidArgument, "the request has no Bearer token to end");
  if (exchange.caller->token && !Tokens::issuer_of(token)) {
    co_return fail(ErrorCode::kInvalidArgument, "a token of the identity provider ends only when it expires");
  }
  WALRUS_CO_TRY(co_await exchange.context.tokens.end(token));
  co_return no_content();
}

}  // namespace walrus::http
