// Bytes as base64 with padding (RFC 4648), as SCRAM's messages have them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace walrus::security {

std::string to_base64(std::string_view bytes);
/// Nullopt unless all of `text` is base64.
std::optional<std::string> from_base64(std::string_view text);
/// Like from_base64(), for the URL-safe alphabet, with or without padding.
std::optional<std::string> from_base64url(std::string_view text);

}  // namespace walrus::security
