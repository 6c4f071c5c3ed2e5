// Sizes and durations as people type them. Failure: kInvalidArgument, with examples. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus {

/// Bytes, or a number with a unit: "512MiB", "1.5 GB", "10MB/s". As for Docker and systemd, "M" and "G" are powers of
/// two.
Result<std::uint64_t> parse_size(std::string_view text);
/// Milliseconds of "7d", "1.5 h" or "1h30m". Each number needs its unit.
Result<std::uint64_t> parse_duration_ms(std::string_view text);

enum class Unit : std::uint8_t { kNone, kBytes, kMilliseconds, kSeconds };

/// A number with a unit as a plain number of `unit`. Any other text, such as "30", "-1" or "forever", stays as it is.
Result<std::string> as_plain_number(std::string_view text, Unit unit);

}  // namespace walrus
