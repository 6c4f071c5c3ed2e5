// Small text files that end in a line with their CRC-32C, such as a node's `identity`. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace walrus {

/// `text` ends in a newline.
std::string with_checksum(std::string_view text);
/// The text before the checksum's line; nothing if that line is missing or does not match.
std::optional<std::string_view> without_checksum(std::string_view file);

/// Another form: a line with the checksum comes first, and the text need not end in a newline.
std::string with_leading_checksum(std::string_view text);
std::optional<std::string_view> without_leading_checksum(std::string_view file);

/// A file of one number: "walrus <name> 1", the number, and the checksum, each on a line.
std::string number_file(std::string_view name, std::uint64_t number);
std::optional<std::uint64_t> parse_number_file(std::string_view name, std::string_view file);

}  // namespace walrus
