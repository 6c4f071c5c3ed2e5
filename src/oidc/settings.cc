#include "oidc/settings.h"

#include <algorithm>
#include <utility>

#include "base/text_encoding.h"
#include "metadata/state/access/access.h"
#include "metadata/state/access/provider_prefix.h"
#include "oidc/discovery.h"
#include "oidc/requests.h"
#include "security/tls_context.h"

namespace walrus::oidc {
namespace {

Status wrong_setting(std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); }

Status of_setting(const std::string& flag, const auto& result) {
  return result ? Status() : wrong_setting(flag + ": " + result.error().detail);
}

Status check_sign_on(const Settings& settings) {
  if (settings.client_id.empty()) {
    if (!settings.console_url.empty()) return wrong_setting("--oidc-console-url needs --oidc-client-id");
    if (!settings.client_secret_file.empty()) return wrong_setting("--oidc-client-secret-file needs --oidc-client-id");
    return settings.scopes == Settings().scopes ? Status() : wrong_setting("--oidc-scopes needs --oidc-client-id");
  }
  if (settings.console_url.empty()) return wrong_setting("--oidc-client-id needs --oidc-console-url");
  if (std::ranges::count(settings.audiences, settings.client_id) > 0) {
    return wrong_setting(
        "--oidc-client-id and --oidc-audience must differ, so that no ID token passes for an access token");
  }
  if (!settings.keys_file.empty()) {
    return wrong_setting("--oidc-client-id needs the provider itself, not --oidc-keys-file");
  }
  if (!(' ' + settings.scopes + ' ').contains(" openid ")) {
    return wrong_setting("--oidc-scopes: they are separated by blanks, and one is openid");
  }
  WALRUS_TRY(of_setting("--oidc-console-url", parse_endpoint(settings.console_url)));
  if (settings.client_secret_file.empty()) return {};
  return of_setting("--oidc-client-secret-file", read_client_secret(settings));
}

Status check_user_names(const Settings& settings) {
  if (settings.user_claim.empty()) return wrong_setting("--oidc-user-claim is empty");
  if (lower_case(settings.user_prefix).starts_with(lower_case(metadata::kGroupPrefix))) {
    return wrong_setting("--oidc-user-prefix: ACLs name groups so");
  }
  if (lower_case(settings.user_prefix).starts_with("user:")) {
    return wrong_setting("--oidc-user-prefix: leave out User:, which Kafka's tools put before every user");
  }
  if (metadata::provider_prefix_in(settings.user_prefix) != metadata::provider_prefix(settings.name)) {
    return wrong_setting("--oidc-user-prefix: @NAME: is reserved for the providers of --oidc-providers-file");
  }
  if (settings.fallback_user_claim.empty() && settings.fallback_user_prefix != Settings().fallback_user_prefix) {
    return wrong_setting("--oidc-fallback-user-prefix needs --oidc-fallback-user-claim");
  }
  if (settings.fallback_user_claim.empty() && !settings.fallback_clients.empty()) {
    return wrong_setting("--oidc-fallback-client needs --oidc-fallback-user-claim");
  }
  return {};
}

Status check_source_of_keys(const Settings& settings) {
  if (!settings.keys_file.empty()) {
    if (!settings.ca_file.empty()) return wrong_setting("--oidc-ca has no effect with --oidc-keys-file");
    if (!settings.keys_url.empty()) return wrong_setting("--oidc-keys-url has no effect with --oidc-keys-file");
    return of_setting("--oidc-keys-file", read_published(settings, {}));
  }
  if (settings.issuer.ends_with(kDiscoveryPath)) {
    return wrong_setting("--oidc-issuer: leave out " + std::string(kDiscoveryPath));
  }
  if (needs_discovery(settings)) WALRUS_TRY(of_setting("--oidc-issuer", parse_endpoint(settings.issuer)));
  if (!settings.keys_url.empty()) WALRUS_TRY(of_setting("--oidc-keys-url", parse_endpoint(settings.keys_url)));
  if (settings.ca_file.empty()) return {};
  return of_setting("--oidc-ca", security::TlsContext::for_client({.ca = settings.ca_file}));
}

}  // namespace

Status check_settings(const Settings& settings) {
  if (settings.issuer.empty()) {
    return settings == Settings() ? Status() : wrong_setting("the settings --oidc-* need --oidc-issuer");
  }
  if (settings.audiences.empty() && !settings.allows_no_audience) {
    return wrong_setting("--oidc-issuer needs --oidc-audience, or tokens for other services would be accepted");
  }
  WALRUS_TRY(check_user_names(settings));
  WALRUS_TRY(check_sign_on(settings));
  return check_source_of_keys(settings);
}

}  // namespace walrus::oidc
