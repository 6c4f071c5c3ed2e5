#include "cleaner/key_map.h"

#include <gtest/gtest.h>

#include <bit>
#include <map>
#include <random>
#include <string>

#include "tests/fakes/test_seed.h"

namespace walrus::cleaner {
namespace {

// openssl mac -macopt hexkey:000102030405060708090a0b0c0d0e0f -macopt c-rounds:1 -macopt d-rounds:3 SIPHASH
TEST(KeyMap, HashesAsOpenSslDoes) {
  const auto hash = [](std::string_view bytes) {
    const Bits128 bits = sip_hash({0x0706050403020100, 0x0f0e0d0c0b0a0908}, bytes);
    return fmt::format("{:016x}{:016x}", std::byteswap(bits[0]), std::byteswap(bits[1]));
  };
  EXPECT_EQ(hash(""), "e77ebcb22788a5befd62db6add303001");
  EXPECT_EQ(hash("key"), "c74b80d21f3ca76a0b816dbfdce19604");
  EXPECT_EQ(hash("12345678"), "152a4d125e549475fd99db767a627829");
  EXPECT_EQ(hash("a key of more than 16 bytes"), "20fa4b31e6ac3ae41f23762f4c3a023b");
}

TEST(KeyMap, KnowsTheNewestOffsetOfAsManyKeysAsItWasMadeFor) {
  std::mt19937_64 random(test_seed());
  for (const std::size_t capacity : {1, 2, 3, 4, 17, 1'000}) {
    KeyMap map = *KeyMap::make(KeyMap::bytes_for(capacity), {random(), random()});
    std::map<std::string, std::uint64_t> newest;
    std::uint64_t offset = std::uint64_t{1} << 40;
    for (std::size_t i = 0; i < 20 * capacity; ++i, offset += 1 + random() % 5) {
      const std::string key(random() % (2 * capacity), '\0');
      const bool fits = newest.contains(key) || newest.size() < capacity;
      ASSERT_EQ(map.put(key, Offset(offset)), fits) << capacity;
      if (fits) newest[key] = offset;
    }
    for (const auto& [key, at] : newest) {
      EXPECT_TRUE(map.has_newer(key, Offset(0)) && map.has_newer(key, Offset(at - 1)));
      EXPECT_FALSE(map.has_newer(key, Offset(at)));
    }
    EXPECT_FALSE(map.has_newer("another", Offset(0)));
  }
}

TEST(KeyMap, RefusesAnOffsetThatItCannotHold) {
  KeyMap map = *KeyMap::make(1'024, {1, 2});
  ASSERT_TRUE(map.put("k", Offset(10)));
  const Offset last = Offset(10) + 0xffff'fffe;
  EXPECT_TRUE(map.put("k", last));
  EXPECT_FALSE(map.put("k", last + 1));
  EXPECT_TRUE(map.has_newer("k", Offset(last.value() - 1)));
  EXPECT_FALSE(map.has_newer("k", last));
}

}  // namespace
}  // namespace walrus::cleaner
