#include "oidc/setting_table.h"

#include <fmt/core.h>

#include <utility>

#include "base/text_encoding.h"
#include "oidc/json.h"

namespace walrus::oidc {
namespace {

constexpr bool kOnlyAFlag = true;

constexpr SettingRow kSettingRows[] = {
    {"issuer", "URL", &Settings::issuer, "the identity provider whose OAuth tokens are logins"},
    {"audience", "NAME", &Settings::audiences, "a token must have one of these in its claim aud"},
    {"allow-no-audience", "", &Settings::allows_no_audience, "also accept tokens without the claim aud"},
    {"allow-nonce", "", &Settings::allows_nonce, "accept access tokens that look like ID tokens, as those of Dex do"},
    {"user-claim", "CLAIM", &Settings::user_claim, "the claim with the name of a token's user"},
    {"user-prefix", "TEXT", &Settings::user_prefix, "what ACLs have in front of that name", kOnlyAFlag},
    {"fallback-user-claim", "CLAIM", &Settings::fallback_user_claim, "the claim for tokens that lack the user claim"},
    {"fallback-user-prefix", "TEXT", &Settings::fallback_user_prefix,
     "what ACLs have between the user prefix and such a name"},
    {"fallback-client", "NAME", &Settings::fallback_clients,
     "a name that may log in by the fallback claim; repeatable"},
    {"groups-claim", "CLAIM", &Settings::groups_claim, "the claim with the user's groups"},
    {"ca", "FILE", &Settings::ca_file, "the CA of the provider's certificate, in place of the system's"},
    {"keys-url", "URL", &Settings::keys_url, "the provider's JWK Set, in place of the one that discovery names"},
    {"keys-file", "FILE", &Settings::keys_file, "the provider's keys as a JWK Set; it is never asked then"},
    {"client-id", "ID", &Settings::client_id, "the console's client at the provider, for single sign-on", kOnlyAFlag},
    {"client-secret-file", "FILE", &Settings::client_secret_file, "its secret, if it has one", kOnlyAFlag},
    {"console-url", "URL", &Settings::console_url, "where browsers open the console: its redirect URI", kOnlyAFlag},
    {"scopes", "WORDS", &Settings::scopes, "what the console asks the provider for", kOnlyAFlag},
};

Status assign_value(std::string& value, const std::string& text) {
  value = text;
  return {};
}

/// An audience may contain commas. So a variable, which cannot be repeated, gives several as a JSON array.
Status assign_value(std::vector<std::string>& list, const std::string& text) {
  const Json array = parse_json(text);
  if (!array.is_array()) {
    if (!text.empty()) list.push_back(text);
    return {};
  }
  for (const Json& one : array) {
    if (!one.is_string() || one.get<std::string>().empty()) {
      return fail(ErrorCode::kInvalidArgument, "the array may only have strings that are not empty");
    }
    list.push_back(one.get<std::string>());
  }
  return {};
}

/// These switches weaken a check, so a misspelt "false" must not turn one on.
Status assign_value(bool& is_on, const std::string& text) {
  const std::string word = lower_case(text);
  is_on = word == "1" || word == "true" || word == "yes" || word == "on";
  if (is_on || word.empty() || word == "0" || word == "false" || word == "no" || word == "off") return {};
  return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is neither true nor false", text));
}

}  // namespace

std::string SettingRow::default_text() const {
  const Text* const text = std::get_if<Text>(&member);
  return text != nullptr ? Settings().*(*text) : "";
}

Status SettingRow::assign(Settings& settings, const std::string& text) const {
  return std::visit([&](auto field) { return assign_value(settings.*field, text); }, member);
}

std::span<const SettingRow> setting_table() { return kSettingRows; }

}  // namespace walrus::oidc
