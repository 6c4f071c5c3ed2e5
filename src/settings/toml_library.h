// toml++ as this module uses it. Pure.
#pragma once

// toml++ 3.3 asserts, or with NDEBUG assumes, that some bad input (`[=`) cannot occur; with neither it rejects it.
#undef NDEBUG
#define TOML_ASSERT(condition) static_assert(true)
#define TOML_EXCEPTIONS 0
#define TOML_HEADER_ONLY 1
#define TOML_ENABLE_FORMATTERS 0
#include <fmt/core.h>
#include <toml++/toml.h>

#include <charconv>
#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus::settings {

inline std::unexpected<Error> refuse_line(std::size_t number, const std::string& why) {
  return fail(ErrorCode::kInvalidArgument, fmt::format("line {}: {}", number, why));
}

/// Encodes each non-ASCII byte, and ~, as ~ and two hex digits. toml++ 3.3 has undefined behaviour on some non-ASCII
/// characters when it checks for whitespace.
inline std::string as_ascii(std::string_view text) {
  std::string ascii;
  for (const char c : text) {
    if (c == '~' || static_cast<unsigned char>(c) >= 0x80) {
      ascii += fmt::format("~{:02X}", static_cast<unsigned char>(c));
    } else {
      ascii += c;
    }
  }
  return ascii;
}

inline std::string from_ascii(std::string_view ascii) {
  std::string text;
  for (std::size_t i = 0; i < ascii.size(); ++i) {
    unsigned byte = 0;
    const char* const digits = ascii.data() + i + 1;
    const bool coded =
        ascii[i] == '~' && i + 2 < ascii.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    text += coded ? static_cast<char>(byte) : ascii[i];
    if (coded) i += 2;
  }
  return text;
}

}  // namespace walrus::settings
