#include "oidc/claims.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "base/limits.h"
#include "metadata/state/access/provider_prefix.h"
#include "oidc/groups.h"
#include "oidc/token_kind.h"
#include "oidc/user_name.h"

namespace walrus::oidc {
namespace {

constexpr double kLatestSeconds = 253'402'300'799;  // the end of the year 9999

Result<std::int64_t> time_claim_ms(const Json& claims, std::string_view name) {
  const Json& seconds = member(claims, name);
  if (!seconds.is_number()) {
    return bad_token(
        fmt::format("has no time in its claim {}: found {}, wanted a number", name, quoted_claim(seconds)));
  }
  return static_cast<std::int64_t>(std::clamp(seconds.get<double>(), 0.0, kLatestSeconds) * 1'000);
}

std::unexpected<Error> wrong_claim(std::string_view what, const Json& found, const std::vector<std::string>& wanted) {
  return bad_token(fmt::format("{}: found {}, wanted {}", what, quoted_claim(found),
                               wanted.empty() ? "none" : fmt::format("\"{}\"", fmt::join(wanted, "\" or \""))));
}

Result<access::TokenUser> user_claimed(const Json& claims, const Settings& settings, std::int64_t now_ms) {
  WALRUS_TRY(provider_of(claims, std::span(&settings, 1)));
  WALRUS_ASSIGN(const std::int64_t expires_ms, time_claim_ms(claims, "exp"));
  if (now_ms >= expires_ms) {
    return bad_token(
        fmt::format("has expired: its exp is {}, and the node's time {}", expires_ms / 1'000, now_ms / 1'000));
  }
  if (claims.contains("nbf")) {
    WALRUS_ASSIGN(const std::int64_t begins_ms, time_claim_ms(claims, "nbf"));
    if (std::chrono::milliseconds(begins_ms - now_ms) > limits::kOidcClockSkew) {
      return bad_token(
          fmt::format("is not valid yet: its nbf is {}, and the node's time {}", begins_ms / 1'000, now_ms / 1'000));
    }
  }
  WALRUS_ASSIGN(access::TokenUser user, user_named(claims, settings));
  user.expires_ms = expires_ms;
  WALRUS_ASSIGN(user.groups, groups_claimed(claims, settings.groups_claim, metadata::provider_prefix(settings.name)));
  return user;
}

Status check_is_access_token(const Jwt& token, const Settings& settings) {
  const Json& claims = token.claims;
  const TokenKind kind = kind_of(token);
  if (kind == TokenKind::kId) return bad_token("is an ID token; send the access token");
  const bool has_scopes = claims.contains("scope") || claims.contains("scp");
  if (kind == TokenKind::kUnstated && claims.contains("nonce") && !has_scopes && !settings.allows_nonce) {
    return bad_token(
        "has a nonce and no scopes, like an ID token; send the access token. If it is one, the node needs " +
        setting_name(settings, "allow-nonce"));
  }
  if (claims.contains("cnf")) {
    return bad_token("is bound to a key (cnf), of which a node takes no proof; send a bearer token");
  }
  if (kind != TokenKind::kOther) return {};
  return bad_token(
      fmt::format("is of another kind (header typ: {}, typ: {}, token_use: {}, events: {}); send the access token",
                  quoted_claim(member(token.header, "typ")), quoted_claim(member(claims, "typ")),
                  quoted_claim(member(claims, "token_use")), quoted_claim(member(claims, "events"))));
}

bool has_accepted_audience(const Json& audience, const Settings& settings) {
  return std::ranges::any_of(settings.audiences, [&](const std::string& wanted) { return includes(audience, wanted); });
}

Status check_audience(const Json& audience, const Settings& settings) {
  if (has_accepted_audience(audience, settings)) return {};
  if (!audience.empty()) {
    return wrong_claim("has another audience (aud) than " + setting_name(settings, "audience"), audience,
                       settings.audiences);
  }
  if (settings.allows_no_audience) return {};
  return wrong_claim("has no audience (aud), and " + setting_name(settings, "allow-no-audience") + " is off", audience,
                     settings.audiences);
}

/// An ID token that is also for a third party must say that it was issued to the console (OpenID Connect
/// Core, 3.1.3.7).
Status check_is_for_console(const Json& claims, const Settings& settings) {
  const Json& audience = member(claims, "aud");
  if (!includes(audience, settings.client_id)) {
    return wrong_claim("is for another client (aud) than --oidc-client-id", audience, {settings.client_id});
  }
  const bool is_only_for_us = std::all_of(audience.begin(), audience.end(), [&](const Json& one) {
    return includes(one, settings.client_id) || has_accepted_audience(one, settings);
  });
  if (claims.contains("azp") ? string_member(claims, "azp") == settings.client_id : is_only_for_us) return {};
  return wrong_claim("is for another client (azp) than --oidc-client-id", member(claims, "azp"), {settings.client_id});
}

}  // namespace

Result<std::size_t> provider_of(const Json& claims, std::span<const Settings> providers) {
  const auto found = std::ranges::find(providers, string_member(claims, "iss"), &Settings::issuer);
  if (found != providers.end()) return static_cast<std::size_t>(found - providers.begin());
  std::vector<std::string> issuers(providers.size());
  std::ranges::transform(providers, issuers.begin(), &Settings::issuer);
  return wrong_claim("has another issuer (iss) than --oidc-issuer", member(claims, "iss"), issuers);
}

Result<access::TokenUser> user_of_access_token(const Jwt& token, const Settings& settings, std::int64_t now_ms) {
  WALRUS_TRY(check_is_access_token(token, settings));
  WALRUS_TRY(check_audience(member(token.claims, "aud"), settings));
  return user_claimed(token.claims, settings, now_ms);
}

Result<access::TokenUser> user_of_id_token(const Jwt& token, const Settings& settings, std::int64_t now_ms,
                                           std::string_view nonce) {
  const Json& claims = token.claims;
  if (const TokenKind kind = kind_of(token); kind != TokenKind::kId && kind != TokenKind::kUnstated) {
    return bad_token("is no ID token (typ, token_use or events), though the provider has sent it as one");
  }
  WALRUS_TRY(check_is_for_console(claims, settings));
  if (nonce.empty() || string_member(claims, "nonce") != nonce) return bad_token("belongs to another sign-in (nonce)");
  return user_claimed(claims, settings, now_ms);
}

}  // namespace walrus::oidc
