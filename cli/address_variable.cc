#include "cli/address_variable.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <unistd.h>

#include "base/edit_distance.h"
#include "base/text_encoding.h"

namespace walrus::cli {
namespace {

constexpr std::array<std::string_view, 12> kOtherWords = {"ADDRESS", "ADDRESSES", "SERVER",   "SERVERS",
                                                          "BROKER",  "BROKERS",   "ENDPOINT", "ENDPOINTS",
                                                          "HOST",    "URL",       "CLI_ADDR", "BOOTSTRAP_SERVERS"};

}  // namespace

bool meant_as_address(std::string_view name) {
  constexpr std::string_view kPrefix = "WALRUS_";
  constexpr std::size_t kMaxMistakes = 2;
  constexpr std::size_t kLongest = 32;
  if (name == kAddressVariable || name.size() > kLongest) return false;
  const std::string capitals = upper_case(name);
  if (edit_distance(capitals, kAddressVariable) <= kMaxMistakes) return true;
  const auto word = std::string_view(capitals).substr(std::min(kPrefix.size(), capitals.size()));
  return capitals.starts_with(kPrefix) && std::ranges::find(kOtherWords, word) != kOtherWords.end();
}

std::optional<std::string> misspelt_address_variable() {
  const char* address = std::getenv(kAddressVariable);
  if (address != nullptr && *address != '\0') return std::nullopt;
  for (char** variable = environ; variable != nullptr && *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    const std::string_view name = text.substr(0, text.find('='));
    if (meant_as_address(name)) return std::string(name);
  }
  return std::nullopt;
}

}  // namespace walrus::cli
