#include "base/crc32c.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <climits>

namespace walrus {

std::uint32_t crc32c(std::string_view bytes, std::uint32_t crc) {
  crc = ~crc;
  while (!bytes.empty()) {
    const auto length = static_cast<int>(std::min<std::size_t>(bytes.size(), INT_MAX));
    // The function only reads; its parameter is not const in ISA-L 2.30.
    auto* data = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
    crc = crc32_iscsi(data, length, crc);
    bytes.remove_prefix(static_cast<std::size_t>(length));
  }
  return ~crc;
}

std::uint32_t crc32c_combine(std::uint32_t first, std::uint32_t second, std::uint64_t second_bytes) {
  // Multiplies two polynomials modulo the CRC's polynomial, with x^0 in the highest bit.
  const auto multiply = [](std::uint32_t a, std::uint32_t b) {
    constexpr std::uint32_t kPolynomial = 0x82f63b78;
    std::uint32_t product = 0;
    for (std::uint32_t bit = 1U << 31; bit != 0; bit >>= 1) {
      if ((a & bit) != 0) product ^= b;
      b = (b >> 1) ^ ((b & 1) != 0 ? kPolynomial : 0);
    }
    return product;
  };
  // Each byte that follows multiplies the first CRC by x^8.
  for (std::uint32_t power = 1U << (31 - 8); second_bytes != 0; second_bytes >>= 1, power = multiply(power, power)) {
    if ((second_bytes & 1) != 0) first = multiply(first, power);
  }
  return first ^ second;
}

}  // namespace walrus
