// The flags --oidc-* (docs/operating/oauth.md).
#pragma once

#include <string>

#include "base/result.h"

namespace walrus::oidc {

struct Settings {
  std::string issuer = {};  ///< empty: tokens are not accepted
  std::string audience = {};
  std::string user_claim = "sub";
  std::string user_prefix = "oidc:";
  std::string groups_claim = {};
  std::string ca_file = {};
  std::string keys_file = {};
  // Single sign-on.
  std::string client_id = {};
  std::string client_secret_file = {};
  std::string console_url = {};
  std::string scopes = "openid profile email";

  friend bool operator==(const Settings&, const Settings&) = default;
};

/// kInvalidArgument names the flag that is wrong, missing or without effect. Reads the files, and asks no server.
Status check_settings(const Settings& settings);

}  // namespace walrus::oidc
