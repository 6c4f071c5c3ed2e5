#include "oidc/jwt.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "security/base64.h"

namespace walrus::oidc {
namespace {

constexpr Algorithm kAlgorithms[] = {{"RS256"},
                                     {"RS384"},
                                     {"RS512"},
                                     {"PS256"},
                                     {"PS384"},
                                     {"PS512"},
                                     {"ES256", "P-256", 64},
                                     {"ES384", "P-384", 96},
                                     {"ES512", "P-521", 132}};

}  // namespace

std::unexpected<Error> bad_token(std::string_view why) {
  return fail(ErrorCode::kLoginFailed, fmt::format("the token {}", why));
}

Result<Jwt> parse_jwt(std::string_view text) {
  if (text.size() > limits::kMaxOidcTokenBytes) {
    return bad_token(fmt::format("has more than {} bytes", limits::kMaxOidcTokenBytes));
  }
  if (std::ranges::count(text, '.') != 2) {
    return bad_token("is no signed JWT; opaque and encrypted ones are not accepted");
  }
  const std::size_t first = text.find('.');
  const std::size_t second = text.rfind('.');
  const auto decoded = [](std::string_view part) { return security::from_base64url(part).value_or(""); };
  Json header = parse_json(decoded(text.substr(0, first)));
  Json claims = parse_json(decoded(text.substr(first + 1, second - first - 1)));
  if (!header.is_object() || !claims.is_object()) return bad_token("is malformed");
  const auto* const algorithm = std::ranges::find(kAlgorithms, string_member(header, "alg"), &Algorithm::name);
  if (algorithm == std::end(kAlgorithms)) {
    return bad_token("is not signed with RS256, PS256, ES256 or a longer variant");
  }
  if (header.contains("crit")) return bad_token("needs an extension (crit)");
  const std::size_t signature_bytes = decoded(text.substr(second + 1)).size();
  if (signature_bytes == 0 || (!algorithm->curve.empty() && signature_bytes != algorithm->signature_bytes)) {
    return bad_token("has no signature, or a malformed one");
  }
  return Jwt{
      .text = std::string(text), .algorithm = *algorithm, .header = std::move(header), .claims = std::move(claims)};
}

}  // namespace walrus::oidc
