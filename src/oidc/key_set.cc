#include "oidc/key_set.h"

#include <cjose/jwk.h>
#include <cjose/jws.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "base/limits.h"
#include "security/base64.h"

namespace walrus::oidc {
namespace {

constexpr std::size_t kMinRsaBytes = 2'048 / 8;
constexpr std::size_t kMaxRsaBytes = 8'192 / 8;

using Jwk = std::unique_ptr<cjose_jwk_t, decltype([](cjose_jwk_t* key) { cjose_jwk_release(key); })>;

bool is_for_signatures(const Json& key) {
  return (!key.contains("use") || string_member(key, "use") == "sig") &&
         (!key.contains("key_ops") || includes(member(key, "key_ops"), "verify"));
}

/// Null if it is unusable. cjose sees only the public members, and only well-formed ones.
Jwk import_key(const Json& key) {
  const std::string type = string_member(key, "kty");
  if (type != "RSA" && type != "EC") return nullptr;
  Json wanted = {{"kty", type}, {"crv", string_member(key, "crv")}};
  for (const std::string name : type == "RSA" ? std::array{"n", "e"} : std::array{"x", "y"}) {
    const std::string number = security::from_base64url(string_member(key, name)).value_or("");
    const std::size_t bytes = number.size() - std::min(number.find_first_not_of('\0'), number.size());
    if (bytes < (name == "n" ? kMinRsaBytes : 1) || bytes > kMaxRsaBytes) return nullptr;
    wanted[name] = string_member(key, name);
  }
  const std::string text = wanted.dump();
  cjose_err error{};
  return Jwk(cjose_jwk_import(text.data(), text.size(), &error));
}

}  // namespace

struct KeySet::Key {
  std::string id;
  std::string algorithm;  // empty: any that fits
  std::string curve;      // empty: RSA
  std::shared_ptr<const cjose_jwk_t> jwk;
};

Result<KeySet> KeySet::parse(std::string_view text) {
  const Json json = parse_json(text);
  const Json& keys = member(json, "keys");
  if (!keys.is_array()) {
    return fail(ErrorCode::kInvalidArgument, R"(it is no JWK Set, which is JSON with a list "keys")");
  }
  if (keys.size() > limits::kMaxOidcKeys) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("it has more than {} keys", limits::kMaxOidcKeys));
  }
  KeySet set;
  for (const Json& key : keys) {
    Jwk jwk = is_for_signatures(key) ? import_key(key) : nullptr;
    if (!jwk) continue;
    set.keys_.push_back(
        std::make_shared<const Key>(Key{.id = string_member(key, "kid"),
                                        .algorithm = string_member(key, "alg"),
                                        .curve = string_member(key, "kty") == "EC" ? string_member(key, "crv") : "",
                                        .jwk = std::move(jwk)}));
  }
  return set;
}

bool KeySet::verifies(const Jwt& token) const {
  cjose_err error{};
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> jws(
      cjose_jws_import(token.text.data(), token.text.size(), &error), &cjose_jws_release);
  const std::string id = string_member(token.header, "kid");
  return jws && std::ranges::any_of(keys_, [&](const auto& key) {
           const bool is_named = id.empty() || key->id.empty() || id == key->id;
           const bool fits = key->curve == token.algorithm.curve &&
                             (key->algorithm.empty() || key->algorithm == token.algorithm.name);
           return is_named && fits && cjose_jws_verify(jws.get(), key->jwk.get(), &error);
         });
}

}  // namespace walrus::oidc
