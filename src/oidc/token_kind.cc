#include "oidc/token_kind.h"

#include <string>
#include <string_view>

#include "base/text_encoding.h"
#include "oidc/json.h"

namespace walrus::oidc {
namespace {

TokenKind kind_named(const Json& value) {
  if (value.is_null()) return TokenKind::kUnstated;
  if (!value.is_string()) return TokenKind::kOther;
  constexpr std::string_view kOptionalPrefix = "application/";  // RFC 7515, 4.1.9
  std::string name = lower_case(value.get_ref<const std::string&>());
  if (name.starts_with(kOptionalPrefix)) name.erase(0, kOptionalPrefix.size());
  if (name == "jwt" || name == "jws" || name == "jose") return TokenKind::kUnstated;
  if (name == "at+jwt" || name == "bearer" || name == "access") return TokenKind::kAccess;
  if (name == "id_token+jwt" || name == "id") return TokenKind::kId;
  return TokenKind::kOther;
}

}  // namespace

/// RFC 9068 names the kind in the header, Keycloak in the claim typ, and Cognito in token_use.
TokenKind kind_of(const Jwt& token) {
  if (member(token.claims, "events").is_object()) return TokenKind::kOther;  // RFC 8417's events, such as a logout
  TokenKind kind = TokenKind::kUnstated;
  for (const TokenKind named : {kind_named(member(token.header, "typ")), kind_named(member(token.claims, "typ")),
                                kind_named(member(token.claims, "token_use"))}) {
    if (named == TokenKind::kUnstated) continue;
    if (kind != TokenKind::kUnstated && kind != named) return TokenKind::kOther;
    kind = named;
  }
  return kind;
}

}  // namespace walrus::oidc
