// For the precompiled header of tests: the parser and printer of JSON are instantiated there, and not in each test.
#pragma once

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>

namespace walrus::test {

inline std::string instantiate_json(const std::string& text) {
  return nlohmann::json::parse(text).dump() + nlohmann::json::parse(std::string_view(text)).dump();
}

}  // namespace walrus::test
