// Finds the JWT claim that a setting names. Safe with any JSON. Pure.
#pragma once

#include <string_view>

#include "base/result.h"
#include "oidc/json.h"

namespace walrus::oidc {

/// A dot in `path` leads into an object, or is part of a name: kubernetes.io.namespace has both. Points to a JSON null
/// if there is no such claim. kLoginFailed if two claims fit.
Result<const Json*> claim_at(const Json& claims, std::string_view path);

/// Whether `name` is all of `path`, or what comes before one of its dots.
bool begins_path(std::string_view name, std::string_view path);

}  // namespace walrus::oidc
