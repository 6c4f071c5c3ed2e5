// Checks whether a JWT's claims are meant for this cluster now, and whom they name. The signature is not checked here.
//
// Failure: kLoginFailed, with nothing of the token in the message. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "access/token.h"
#include "oidc/jwt.h"
#include "oidc/settings.h"

namespace walrus::oidc {

Result<access::TokenUser> user_of_access_token(const Jwt& token, const Settings& settings, std::int64_t now_ms);
/// `nonce` is the one that the browser has sent to the provider.
Result<access::TokenUser> user_of_id_token(const Jwt& token, const Settings& settings, std::int64_t now_ms,
                                           std::string_view nonce);

}  // namespace walrus::oidc
