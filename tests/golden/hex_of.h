// What golden bytes look like in the expectations of tests.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace walrus {

/// Two hex digits for each byte.
inline std::string hex_of(std::string_view bytes) {
  std::string hex;
  for (const char byte : bytes) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return hex;
}

}  // namespace walrus
