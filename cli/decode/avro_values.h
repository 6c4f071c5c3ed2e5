// Avro's scalar values as JSON, with their logical types. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace walrus::cli {

std::string json_string(std::string_view text);
/// Dates and timestamps are strings, in UTC.
std::string avro_integer_json(std::int64_t value, std::string_view logical_type);
/// "0x00ff"
std::string avro_bytes_json(std::string_view bytes);
/// A number with all its digits. `bytes` are its unscaled value, in two's complement.
std::string avro_decimal_json(std::string_view bytes, std::uint64_t scale);

}  // namespace walrus::cli
