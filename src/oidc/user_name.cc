#include "oidc/user_name.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "metadata/state/access/provider_prefix.h"
#include "oidc/claim_path.h"
#include "oidc/jwt.h"

namespace walrus::oidc {
namespace {

/// Lists the claims from which the operator could choose.
std::string names_of_text_claims(const Json& claims) {
  constexpr std::size_t kEnoughBytes = 300;
  std::string names;
  for (auto claim = claims.begin(); claim != claims.end(); ++claim) {
    if (names.size() > kEnoughBytes) return names + ", ...";
    if (claim->is_string()) names += (names.empty() ? "" : ", ") + quoted_claim(claim.key());
  }
  return names;
}

Result<access::TokenUser> user_in_claim(const Json& claims, const Settings& settings, const std::string& path,
                                        const std::string& prefix) {
  WALRUS_ASSIGN(const Json* const value, claim_at(claims, path));
  const std::string claim = value->is_string() ? value->get<std::string>() : "";
  if (claim.find_first_not_of(' ') == std::string::npos) {
    return bad_token(fmt::format("has no name in its claim {}: found {}; it has text in {}", path, quoted_claim(*value),
                                 names_of_text_claims(claims)));
  }
  const std::string name = prefix + claim;
  if (name.size() > limits::kMaxOidcNameBytes || printable(name) != name) {
    return bad_token(
        fmt::format("names a user of more than {} bytes, or with control characters", limits::kMaxOidcNameBytes));
  }
  const Json& verified = member(claims, "email_verified");
  if (path == "email" && verified != Json(true) && verified != Json("true")) {
    return bad_token("has an email address that is not verified; it needs email_verified: true, or another " +
                     setting_name(settings, "user-claim"));
  }
  return access::TokenUser{.name = name, .claim = claim};
}

Result<access::TokenUser> user_in_either_claim(const Json& claims, const Settings& settings) {
  if (settings.fallback_user_claim.empty()) {
    return user_in_claim(claims, settings, settings.user_claim, settings.user_prefix);
  }
  const std::string& reserved = settings.fallback_user_prefix;
  WALRUS_ASSIGN(const Json* const preferred, claim_at(claims, settings.user_claim));
  if (preferred->is_null()) {
    auto fallback = user_in_claim(claims, settings, settings.fallback_user_claim, settings.user_prefix + reserved);
    const std::vector<std::string>& clients = settings.fallback_clients;
    if (fallback && !clients.empty() && std::ranges::count(clients, fallback->claim) == 0) {
      fallback = bad_token(fmt::format("is of the client {}, which {} does not name", quoted_claim(fallback->claim),
                                       setting_name(settings, "fallback-client")));
    }
    if (!fallback) fallback.error().detail += "; it also lacks the claim " + settings.user_claim;
    return fallback;
  }
  WALRUS_ASSIGN(access::TokenUser user, user_in_claim(claims, settings, settings.user_claim, settings.user_prefix));
  if (reserved.empty() || !user.claim.starts_with(reserved)) return user;
  return bad_token(fmt::format("names the user {}, but {} is reserved for {}", quoted_claim(user.claim), reserved,
                               setting_name(settings, "fallback-user-claim")));
}

}  // namespace

Result<access::TokenUser> user_named(const Json& claims, const Settings& settings) {
  WALRUS_ASSIGN(access::TokenUser user, user_in_either_claim(claims, settings));
  if (metadata::provider_prefix_in(user.name) == metadata::provider_prefix(settings.name)) return user;
  return bad_token(
      fmt::format("names the user {}, but @NAME: is reserved for other providers", quoted_claim(user.name)));
}

}  // namespace walrus::oidc
