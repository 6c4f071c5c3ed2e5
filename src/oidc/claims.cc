#include "oidc/claims.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "oidc/claim_path.h"
#include "oidc/groups.h"
#include "oidc/token_kind.h"

namespace walrus::oidc {
namespace {

constexpr double kLatestSeconds = 253'402'300'799;  // the end of the year 9999

Result<std::int64_t> time_claim_ms(const Json& claims, std::string_view name) {
  const Json& seconds = member(claims, name);
  if (!seconds.is_number()) return bad_token(fmt::format("has no time in its claim {}", name));
  return static_cast<std::int64_t>(std::clamp(seconds.get<double>(), 0.0, kLatestSeconds) * 1'000);
}

Result<access::TokenUser> user_claimed(const Json& claims, const Settings& settings, std::int64_t now_ms) {
  if (string_member(claims, "iss") != settings.issuer) return bad_token("has another issuer (iss) than --oidc-issuer");
  access::TokenUser user;
  WALRUS_ASSIGN(user.expires_ms, time_claim_ms(claims, "exp"));
  if (now_ms >= user.expires_ms) return bad_token("has expired");
  if (claims.contains("nbf")) {
    WALRUS_ASSIGN(const std::int64_t begins_ms, time_claim_ms(claims, "nbf"));
    if (std::chrono::milliseconds(begins_ms - now_ms) > limits::kOidcClockSkew) {
      return bad_token("is not valid yet (nbf)");
    }
  }
  WALRUS_ASSIGN(const Json* const name, claim_at(claims, settings.user_claim));
  if (name->is_string()) user.claim = name->get<std::string>();
  user.name = settings.user_prefix + user.claim;
  if (user.claim.find_first_not_of(' ') == std::string::npos) {
    return bad_token(fmt::format("has no name in its claim {}", settings.user_claim));
  }
  if (user.name.size() > limits::kMaxOidcNameBytes || printable(user.name) != user.name) {
    return bad_token(
        fmt::format("names a user of more than {} bytes, or with control characters", limits::kMaxOidcNameBytes));
  }
  const Json& verified = member(claims, "email_verified");
  if (settings.user_claim == "email" && verified != Json(true) && verified != Json("true")) {
    return bad_token(
        "has an email address that is not verified; it needs email_verified: true, or another --oidc-user-claim");
  }
  WALRUS_ASSIGN(user.groups, groups_claimed(claims, settings.groups_claim));
  return user;
}

}  // namespace

Result<access::TokenUser> user_of_access_token(const Jwt& token, const Settings& settings, std::int64_t now_ms) {
  const TokenKind kind = kind_of(token);
  if (kind == TokenKind::kId || (kind == TokenKind::kUnstated && token.claims.contains("nonce"))) {
    return bad_token("is an ID token; send the access token");
  }
  if (token.claims.contains("cnf")) {
    return bad_token("is bound to a key (cnf), of which a node takes no proof; send a bearer token");
  }
  if (kind == TokenKind::kOther) {
    return bad_token("is of another kind (typ, token_use or events); send the access token");
  }
  if (!includes(member(token.claims, "aud"), settings.audience)) {
    return bad_token("has another audience (aud) than --oidc-audience");
  }
  return user_claimed(token.claims, settings, now_ms);
}

Result<access::TokenUser> user_of_id_token(const Jwt& token, const Settings& settings, std::int64_t now_ms,
                                           std::string_view nonce) {
  const Json& claims = token.claims;
  if (const TokenKind kind = kind_of(token); kind != TokenKind::kId && kind != TokenKind::kUnstated) {
    return bad_token("is no ID token (typ, token_use or events), though the provider has sent it as one");
  }
  if (!includes(member(claims, "aud"), settings.client_id) ||
      (claims.contains("azp") && string_member(claims, "azp") != settings.client_id)) {
    return bad_token("is for another client than --oidc-client-id");
  }
  if (nonce.empty() || string_member(claims, "nonce") != nonce) return bad_token("belongs to another sign-in (nonce)");
  return user_claimed(claims, settings, now_ms);
}

}  // namespace walrus::oidc
