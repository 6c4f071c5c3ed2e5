#include "base/crc32c.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace walrus {
namespace {

/// Computes the CRC bit by bit from the reflected Castagnoli polynomial.
std::uint32_t slow_crc32c(std::string_view bytes) {
  std::uint32_t crc = 0xffffffff;
  for (const char byte : bytes) {
    crc ^= static_cast<unsigned char>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82f63b78 : 0);
  }
  return ~crc;
}

std::string counting(unsigned char first, int step) {
  std::string bytes;
  for (int i = 0; i < 32; ++i) bytes += static_cast<char>(first + step * i);
  return bytes;
}

TEST(Crc32c, MatchesTheVectorsOfRfc3720) {
  EXPECT_EQ(crc32c(std::string(32, '\0')), 0x8a9136aau);
  EXPECT_EQ(crc32c(std::string(32, '\xff')), 0x62a8ab43u);
  EXPECT_EQ(crc32c(counting(0, 1)), 0x46dd794eu);
  EXPECT_EQ(crc32c(counting(31, -1)), 0x113fdb5cu);
  const unsigned char read_command[48] = {0x01, 0xc0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,    0, 0, 0, 0,     //
                                          0x14, 0,    0, 0, 0, 0, 4, 0, 0, 0, 0, 0x14, 0, 0, 0, 0x18,  //
                                          0x28, 0,    0, 0, 0, 0, 0, 0, 2, 0, 0, 0,    0, 0, 0, 0};
  EXPECT_EQ(crc32c({reinterpret_cast<const char*>(read_command), sizeof read_command}), 0xd9963a56u);
}

TEST(Crc32c, MatchesTheUsualCheckValue) {
  EXPECT_EQ(crc32c("123456789"), 0xe3069283u);
  EXPECT_EQ(crc32c(""), 0u);
}

TEST(Crc32c, MatchesTheDefinitionForAllLengthsAndAlignments) {
  const std::uint64_t seed = 1;
  SCOPED_TRACE(testing::Message() << "seed " << seed);
  std::mt19937_64 random(seed);
  std::string bytes(700, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  for (std::size_t start = 0; start < 16; ++start) {
    for (std::size_t size = 0; size + start <= bytes.size(); size += 1 + random() % 7) {
      const auto part = std::string_view(bytes).substr(start, size);
      ASSERT_EQ(crc32c(part), slow_crc32c(part)) << "start " << start << " size " << size;
    }
  }
}

TEST(Crc32c, GoesOnFromAnEarlierResult) {
  const std::string text = "the quick brown fox jumps over the lazy dog, twice if need be";
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    EXPECT_EQ(crc32c(text.substr(cut), crc32c(text.substr(0, cut))), crc32c(text));
  }
}

TEST(Crc32c, CombinesTheResultsOfTwoParts) {
  const std::string text = std::string(70'000, 'x') + "and some bytes that differ";
  for (std::size_t cut = 0; cut <= text.size(); cut += cut < 40 || cut > 69'000 ? 1 : 997) {
    EXPECT_EQ(crc32c_combine(crc32c(text.substr(0, cut)), crc32c(text.substr(cut)), text.size() - cut), crc32c(text));
  }
}

}  // namespace
}  // namespace walrus
