// How a searched text may be written in a record. Pure.
#pragma once

#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>
#include <vector>

#include "base/text_encoding.h"

namespace walrus::record_json {

/// The text, and its forms in JSON that escapes all but ASCII, as Python's does by default.
inline std::vector<std::string> spellings_of(const std::string& text) {
  if (text.empty()) return {};
  const auto is_ascii = [](char byte) { return static_cast<unsigned char>(byte) < 0x80; };
  if (std::ranges::all_of(text, is_ascii) || !is_utf8(text)) return {text};
  std::string lower;
  std::string upper;
  for (auto at = text.begin(); at != text.end();) {
    const auto run = std::find_if_not(at, text.end(), is_ascii);
    const auto end = std::find_if(run, text.end(), is_ascii);
    const std::string quoted = nlohmann::json(std::string(run, end)).dump(-1, ' ', true);
    const std::string escapes = quoted.substr(1, quoted.size() - 2);
    std::string in_capitals = upper_case(escapes);
    std::ranges::replace(in_capitals, 'U', 'u');
    lower.append(at, run).append(escapes);
    upper.append(at, run).append(in_capitals);
    at = end;
  }
  return {text, lower, upper};
}

}  // namespace walrus::record_json
