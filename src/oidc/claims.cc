#include "oidc/claims.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "metadata/state/access/access.h"

namespace walrus::oidc {
namespace {

constexpr double kLatestSeconds = 253'402'300'799;  // the end of the year 9999

/// The claim of this name, which may be a URL; or else that at a path such as realm_access.roles.
const Json& claim_at(const Json& claims, std::string_view name) {
  if (claims.contains(name)) return member(claims, name);
  const Json* value = &claims;
  for (const auto part : std::views::split(name, '.')) value = &member(*value, std::string_view(part));
  return *value;
}

Result<std::int64_t> time_claim_ms(const Json& claims, std::string_view name) {
  const Json& seconds = member(claims, name);
  if (!seconds.is_number()) return bad_token(fmt::format("has no time in its claim {}", name));
  return static_cast<std::int64_t>(std::clamp(seconds.get<double>(), 0.0, kLatestSeconds) * 1'000);
}

/// All groups or an error, since an ACL may deny something to any of them.
Result<std::vector<std::string>> groups_claimed(const Json& claims, const std::string& name) {
  if (name.empty()) return {};
  if (member(claims, "_claim_names").contains(name)) {
    return bad_token("refers to its groups and does not list them; let the provider send fewer");
  }
  const Json& claim = claim_at(claims, name);
  const std::string prefix(metadata::kGroupPrefix);
  std::set<std::string> groups;
  for (const Json& one : claim) {  // a string is a list of one, and null of none
    if (claim.is_object() || !one.is_string()) {
      return bad_token(fmt::format("has no list of names in its claim {}", name));
    }
    const auto& text = one.get_ref<const std::string&>();
    if (name != "scope" && name != "scp") {
      groups.insert(prefix + text);
      continue;
    }
    for (const auto word : std::views::split(text, ' ')) groups.insert(prefix + std::string(word.begin(), word.end()));
  }
  if (groups.size() > limits::kMaxOidcGroups) {
    return bad_token(fmt::format("has more than {} groups", limits::kMaxOidcGroups));
  }
  return std::vector(groups.begin(), groups.end());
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
  if (const Json& name = claim_at(claims, settings.user_claim); name.is_string()) user.claim = name.get<std::string>();
  user.name = settings.user_prefix + user.claim;
  if (user.claim.find_first_not_of(' ') == std::string::npos) {
    return bad_token(fmt::format("has no name in its claim {}", settings.user_claim));
  }
  if (user.name.size() > limits::kMaxOidcNameBytes || printable(user.name) != user.name) {
    return bad_token(
        fmt::format("names a user of more than {} bytes, or with control characters", limits::kMaxOidcNameBytes));
  }
  const Json& verified = member(claims, "email_verified");
  if (settings.user_claim == "email" && !verified.is_null() && verified != Json(true) && !includes(verified, "true")) {
    return bad_token("has an email address that the provider has not verified");
  }
  WALRUS_ASSIGN(user.groups, groups_claimed(claims, settings.groups_claim));
  return user;
}

/// No standard claim tells. Keycloak has typ, Cognito has token_use, and RFC 9068 marks access tokens in the header.
bool is_id_token(const Jwt& token) {
  const std::string type = lower_case(string_member(token.claims, "typ"));
  if (type == "id" || string_member(token.claims, "token_use") == "id") return true;
  const bool is_access_token = type == "bearer" || lower_case(string_member(token.header, "typ")).ends_with("at+jwt");
  return !is_access_token && token.claims.contains("nonce");
}

}  // namespace

Result<access::TokenUser> user_of_access_token(const Jwt& token, const Settings& settings, std::int64_t now_ms) {
  if (is_id_token(token)) return bad_token("is an ID token; send the access token");
  if (!includes(member(token.claims, "aud"), settings.audience)) {
    return bad_token("has another audience (aud) than --oidc-audience");
  }
  return user_claimed(token.claims, settings, now_ms);
}

Result<access::TokenUser> user_of_id_token(const Jwt& token, const Settings& settings, std::int64_t now_ms,
                                           std::string_view nonce) {
  const Json& claims = token.claims;
  if (!includes(member(claims, "aud"), settings.client_id) ||
      (claims.contains("azp") && string_member(claims, "azp") != settings.client_id)) {
    return bad_token("is for another client than --oidc-client-id");
  }
  if (nonce.empty() || string_member(claims, "nonce") != nonce) return bad_token("belongs to another sign-in (nonce)");
  return user_claimed(claims, settings, now_ms);
}

}  // namespace walrus::oidc
