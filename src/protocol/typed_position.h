// Translates a position, as users write it, to the protocol's form (docs/reference/text-protocol.md, FETCH).
//
// An offset, "earliest" and "latest" stay as they are. The unit of a time follows from its size: `date +%s` gives
// seconds, other clocks milliseconds, microseconds or nanoseconds. A date needs no @. Ambiguous input is refused with a
// hint. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus::protocol {

/// "@2026-12-20T10:00:00+01:00" → "@1797757200000". A date without a time means midnight, and without a time zone UTC.
/// kInvalidArgument when the text is not a position.
Result<std::string> normalize_position(std::string_view text);

/// Parses a time as normalize_position() does, but the @ may be left out. Returns milliseconds since 1970. "latest" is
/// after all times.
Result<std::int64_t> parse_typed_time(std::string_view text);

}  // namespace walrus::protocol
