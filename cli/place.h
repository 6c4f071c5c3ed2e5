// A position in a topic, as users write it (protocol/typed_position.h).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/units.h"
#include "client/answer.h"
#include "protocol/typed_position.h"

namespace walrus::cli {

/// In the protocol's form; kInvalidRequest when the text is not a position. "-1h" is an hour ago by this machine's
/// clock.
inline client::Result<std::string> parse_position(std::string_view text) {
  const bool is_relative = text.starts_with('-') || text.starts_with("@-");
  if (const auto ago_ms = parse_duration_ms(text == "now" ? "0s"
                                            : is_relative ? text.substr(text.find('-') + 1)
                                                          : "")) {
    const auto now_ms =
        static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1));
    return "@" + std::to_string(now_ms - std::min(now_ms, *ago_ms));
  }
  const Result<std::string> position = protocol::normalize_position(text);
  if (!position) return client::invalid_request(position.error().detail);
  return *position;
}

}  // namespace walrus::cli
