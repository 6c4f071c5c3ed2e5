#include "oidc/claim_path.h"

#include <fmt/core.h>

#include <cstddef>
#include <vector>

#include "oidc/jwt.h"

namespace walrus::oidc {
namespace {

/// Visits no value twice, and goes only as deep as `path` has dots.
void collect_claims(const Json& object, std::string_view path, std::vector<const Json*>& found) {
  if (const auto whole = object.find(path); whole != object.end()) found.push_back(&*whole);
  for (std::size_t dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', dot + 1)) {
    const Json& inner = member(object, path.substr(0, dot));
    if (inner.is_object()) collect_claims(inner, path.substr(dot + 1), found);
  }
}

}  // namespace

Result<const Json*> claim_at(const Json& claims, std::string_view path) {
  static const Json none;
  std::vector<const Json*> found;
  collect_claims(claims, path, found);
  if (found.size() > 1) return bad_token(fmt::format("has several claims that {} could mean", path));
  return found.empty() ? &none : found.front();
}

bool begins_path(std::string_view name, std::string_view path) {
  return path.starts_with(name) && (path.size() == name.size() || path[name.size()] == '.');
}

}  // namespace walrus::oidc
