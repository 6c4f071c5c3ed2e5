// The variable-length integers of Avro, and of the message indexes before a Protobuf value. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace walrus::cli {

inline Result<std::int64_t> take_zigzag(std::string_view& bytes) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return static_cast<std::int64_t>((value >> 1U) ^ (0 - (value & 1U)));
  }
  return fail(ErrorCode::kInvalidArgument, "a number is cut off, or too long");
}

}  // namespace walrus::cli
