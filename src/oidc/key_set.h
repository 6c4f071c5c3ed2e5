// A provider's public keys (a JWK Set, RFC 7517). cjose checks the signatures. One thread at a time.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "oidc/jwt.h"

namespace walrus::oidc {

class KeySet {
 public:
  /// Safe with any bytes. Leaves out keys that are not for signatures, of other types, malformed, or RSA of less than
  /// 2,048 bits. kInvalidArgument for what is no JWK Set, or has more than limits::kMaxOidcKeys.
  static Result<KeySet> parse(std::string_view text);

  bool empty() const { return keys_.empty(); }
  /// Verifies with the key that has the token's key id. If token or key has no id, the key only has to fit the
  /// algorithm.
  bool verifies(const Jwt& token) const;

 private:
  struct Key;
  std::vector<std::shared_ptr<const Key>> keys_;
};

}  // namespace walrus::oidc
