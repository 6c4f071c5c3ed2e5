// The settings of one identity provider: the flags --oidc-*, or a section of --oidc-providers-file
// (docs/operating/oauth.md).
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace walrus::oidc {

struct Settings {
  std::string name = {};    ///< of the section; empty for the default provider
  std::string issuer = {};  ///< empty: tokens are not accepted
  std::vector<std::string> audiences = {};
  bool allows_no_audience = false;
  bool allows_nonce = false;
  std::string user_claim = "sub";
  std::string user_prefix = "oidc:";
  std::string fallback_user_claim = {};
  std::string fallback_user_prefix = "client:";    ///< follows user_prefix
  std::vector<std::string> fallback_clients = {};  ///< values of the fallback claim that may log in; empty: all
  std::string groups_claim = {};
  std::string ca_file = {};
  std::string keys_url = {};
  std::string keys_file = {};
  // Single sign-on.
  std::string client_id = {};
  std::string client_secret_file = {};
  std::string console_url = {};
  std::string scopes = "openid profile email";

  friend bool operator==(const Settings&, const Settings&) = default;
};

/// For a message: the flag, or for a named provider the key in its section of the providers file.
inline std::string setting_name(const Settings& provider, const std::string& key) {
  return (provider.name.empty() ? "--oidc-" : '[' + provider.name + "] ") + key;
}

/// kInvalidArgument names the flag that is wrong, missing or without effect. Reads the files, and asks no server.
Status check_settings(const Settings& settings);

}  // namespace walrus::oidc
