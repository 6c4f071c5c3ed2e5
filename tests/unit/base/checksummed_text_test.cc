#include "base/checksummed_text.h"

#include <gtest/gtest.h>

namespace walrus {
namespace {

TEST(NumberFile, HasTheseBytes) {
  EXPECT_EQ(number_file("scrubbed", 1'735'689'600'000), "walrus scrubbed 1\n1735689600000\ncrc32c 6393a350\n");
}

TEST(NumberFile, NoFlippedBitAndNoCutGoesUnnoticed) {
  const std::string file = number_file("scrubbed", UINT64_MAX);
  EXPECT_EQ(parse_number_file("scrubbed", file), UINT64_MAX);
  EXPECT_EQ(parse_number_file("another", file), std::nullopt);
  for (std::size_t bit = 0; bit < 8 * file.size(); ++bit) {
    std::string damaged = file;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << bit % 8));
    EXPECT_EQ(parse_number_file("scrubbed", damaged), std::nullopt) << bit;
    EXPECT_EQ(parse_number_file("scrubbed", file.substr(0, bit / 8)), std::nullopt) << bit;
  }
}

}  // namespace
}  // namespace walrus
