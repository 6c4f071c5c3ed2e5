// What a token says that it is. A provider signs all its kinds with the same keys (RFC 8725, 3.11 and 3.12). Pure.
#pragma once

#include <cstdint>

#include "oidc/jwt.h"

namespace walrus::oidc {

enum class TokenKind : std::uint8_t {
  kUnstated,
  kAccess,
  kId,
  kOther,  ///< such as a refresh or logout token; also a kind that is unknown here, or two at once
};

TokenKind kind_of(const Jwt& token);

}  // namespace walrus::oidc
