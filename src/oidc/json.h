// Reads untrusted JSON: nothing here throws. Copying a value recurses as deep as it is nested, so use
// references. Pure.
#pragma once

#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>
#include <string_view>

namespace walrus::oidc {

using Json = nlohmann::json;

/// Invalid JSON gives a discarded value, so the result is an object only if `text` is one.
inline Json parse_json(std::string_view text) { return Json::parse(text, nullptr, false); }

/// Null if there is none.
inline const Json& member(const Json& object, std::string_view name) {
  static const Json none;
  const auto found = object.find(name);
  return found != object.end() ? *found : none;
}

/// Empty unless the member is a string.
inline std::string string_member(const Json& object, std::string_view name) {
  const Json& value = member(object, name);
  return value.is_string() ? value.get<std::string>() : "";
}

/// The value is this string, or an array with it.
inline bool includes(const Json& value, std::string_view text) {
  const auto is_it = [text](const Json& one) { return one.is_string() && one.get_ref<const std::string&>() == text; };
  return value.is_array() ? std::any_of(value.begin(), value.end(), is_it) : is_it(value);
}

}  // namespace walrus::oidc
