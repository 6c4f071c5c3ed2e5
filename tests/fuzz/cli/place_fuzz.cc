// Any text is either refused with a message, or parsed to a position that the text protocol can express.
#include <cstdint>
#include <string_view>

#include "base/assert.h"
#include "cli/place.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const auto place = cli::parse_position({reinterpret_cast<const char*>(data), size});
  if (!place) {
    WALRUS_ASSERT(!place.error().text.empty());
    return 0;
  }
  const std::string_view digits = std::string_view(*place).substr(place->starts_with('@') ? 1 : 0);
  const bool number = !digits.empty() && digits.find_first_not_of("0123456789") == std::string_view::npos;
  WALRUS_ASSERT(number || *place == "earliest" || *place == "latest");
  return 0;
}
