#include "http/identity.h"

#include <utility>

#include "base/text_encoding.h"
#include "protocol/words.h"
#include "security/base64.h"

namespace walrus::http {
namespace {

std::string_view credentials_of(const Request& request, std::string_view scheme) {
  std::string_view header = request.header("authorization");
  return lower_case(protocol::take_word(header)) == scheme ? protocol::take_word(header) : std::string_view();
}

}  // namespace

std::string bearer_token(const Request& request) { return std::string(credentials_of(request, "bearer")); }

void Identity::introduce(const net::Introduction& introduction) {
  user_.introduce(introduction);
  of_connection_ = *caller();
}

std::size_t Identity::max_head_bytes() const {
  return limits::kMaxHttpHeadBytes + (user_.login()->takes_tokens() ? limits::kMaxOidcTokenBytes : 0);
}

Status Identity::check_private(const Request& request) const {
  const bool local = of_connection_.address.starts_with("127.") || of_connection_.address == "::1";
  const bool proxy_has_tls = request.header("x-forwarded-proto") == "https";
  if (uses_tls() || (local && (!is_forwarded(request) || proxy_has_tls))) return {};
  return fail(ErrorCode::kLoginFailed, "passwords and tokens are accepted over HTTPS, or from this machine");
}

io::Flow<Status> Identity::identify(const Request& request) {
  const access::Authorizer& authorizer = context_.access.authorizer;
  const std::string_view header = request.header("authorization");
  if (!header.empty() && header == verified_ && !authorizer.lacks_login(*caller())) co_return check_private(request);
  verified_.clear();
  const bool was_other = caller()->user != of_connection_.user;
  *caller() = of_connection_;
  if (header.empty() || authorizer.allows_all()) {
    if (was_other) user_.on_logged_in();
    co_return Status();
  }
  if (const std::string token = bearer_token(request); !token.empty()) {
    WALRUS_CO_TRY(check_private(request));
    if (Tokens::issuer_of(token) || !user_.login()->takes_tokens()) {
      WALRUS_CO_TRY(co_await log_in_by_own_token(token));
    } else {
      WALRUS_CO_TRY(co_await io::completion<Result<access::Login::Response>>(
          [&](auto done) { user_.login()->on_token({.token = token}, done); }));
      verified_ = header;
    }
    user_.on_logged_in();
    co_return Status();
  }
  const std::string pair = security::from_base64(credentials_of(request, "basic")).value_or("");
  const auto colon = pair.find(':');
  if (colon == std::string::npos) {
    co_return fail(ErrorCode::kLoginFailed,
                   "Authorization is Basic with a user and a password, or Bearer with a token");
  }
  WALRUS_CO_TRY(co_await log_in(request, pair.substr(0, colon), pair.substr(colon + 1)));
  verified_ = header;
  co_return Status();
}

io::Flow<Status> Identity::log_in_by_own_token(std::string token) {
  WALRUS_CO_ASSIGN(Tokens::Owner owner, co_await context_.tokens.find(std::move(token)));
  if (owner.signed_in) co_return user_.login()->accept(std::move(owner.signed_in));
  access::Caller by_token{.address = of_connection_.address,
                          .user = std::move(owner.user),
                          .stored_key = std::move(owner.stored_key),
                          .encrypted = uses_tls()};
  if (context_.access.authorizer.lacks_login(by_token)) {
    co_return fail(ErrorCode::kLoginFailed, "the token has ended with its password");
  }
  *caller() = std::move(by_token);
  co_return Status();
}

io::Flow<Status> Identity::sign_in(const Request& request, access::IdentityProvider::SignIn sign_in) {
  WALRUS_CO_TRY(check_private(request));
  if (!user_.login()->takes_tokens()) co_return fail(ErrorCode::kUnsupported, "single sign-on needs --oidc-issuer");
  verified_.clear();
  *caller() = of_connection_;
  WALRUS_CO_TRY(co_await io::completion<Result<access::Login::Response>>(
      [&](auto done) { user_.login()->on_sign_in(std::move(sign_in), done); }));
  user_.on_logged_in();
  co_return Status();
}

io::Flow<Status> Identity::log_in(const Request& request, std::string user, std::string password) {
  WALRUS_CO_TRY(check_private(request));
  if (user.contains('\0')) co_return fail(ErrorCode::kLoginFailed, "wrong user or password");
  verified_.clear();
  if (caller()->token) *caller() = of_connection_;
  caller()->encrypted = true;  // check_private() has passed: TLS, or a local connection
  WALRUS_CO_TRY(user_.login()->choose(access::kPlain));
  WALRUS_CO_TRY(co_await io::completion<Result<access::Login::Response>>(
      [&](auto done) { user_.login()->on_message('\0' + user + '\0' + password, done); }));
  user_.on_logged_in();
  co_return Status();
}

}  // namespace walrus::http
