#include "base/environment.h"

#include <algorithm>
#include <cstdlib>

namespace walrus {

std::string without_quotes(std::string_view text) {
  constexpr std::string_view kAround = " \t\r\n\"'";
  text.remove_prefix(std::min(text.find_first_not_of(kAround), text.size()));
  return std::string(text.substr(0, text.find_last_not_of(kAround) + 1));
}

std::string environment_value(const char* name) {
  const char* const value = std::getenv(name);
  return without_quotes(value != nullptr ? value : "");
}

}  // namespace walrus
