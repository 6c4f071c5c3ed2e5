// Any bytes as a size or a duration. What is accepted is bounded, and means the same as its plain number.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/assert.h"
#include "base/units.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using walrus::Unit;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto bytes = walrus::parse_size(text);
  const auto milliseconds = walrus::parse_duration_ms(text);
  WALRUS_ASSERT(bytes.value_or(0) <= 1ULL << 60 && milliseconds.value_or(0) <= 1ULL << 60);
  if (milliseconds) WALRUS_ASSERT(walrus::as_plain_number(text, Unit::kMilliseconds) == std::to_string(*milliseconds));
  for (const Unit unit : {Unit::kNone, Unit::kBytes, Unit::kMilliseconds, Unit::kSeconds}) {
    const auto plain = walrus::as_plain_number(text, unit);
    if (!plain) continue;
    WALRUS_ASSERT(walrus::as_plain_number(*plain, unit) == *plain);
    if (unit == Unit::kBytes && *plain != text) WALRUS_ASSERT(bytes && *plain == std::to_string(*bytes));
  }
  return 0;
}
