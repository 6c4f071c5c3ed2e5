// CRC-32C (Castagnoli), as in RFC 3720 and Kafka's record batch v2. Computed by ISA-L.
#pragma once

#include <cstdint>
#include <string_view>

namespace walrus {

/// CRC of `bytes`; pass an earlier result as `crc` to extend it.
std::uint32_t crc32c(std::string_view bytes, std::uint32_t crc = 0);
/// CRC of two runs of bytes that follow each other, from the CRC of each and the size of the second.
std::uint32_t crc32c_combine(std::uint32_t first, std::uint32_t second, std::uint64_t second_bytes);

}  // namespace walrus
