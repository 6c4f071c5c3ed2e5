#include "security/base64.h"

#include <gtest/gtest.h>

#include <random>

#include "tests/fakes/test_seed.h"

namespace walrus::security {
namespace {

TEST(Base64, HasTheValuesOfItsStandard) {
  const std::pair<const char*, const char*> values[] = {{"", ""},        {"f", "Zg=="},        {"fo", "Zm8="},
                                                        {"foo", "Zm9v"}, {"foob", "Zm9vYg=="}, {"foobar", "Zm9vYmFy"}};
  for (const auto& [bytes, text] : values) {
    EXPECT_EQ(to_base64(bytes), text);
    EXPECT_EQ(from_base64(text), bytes);
  }
}

TEST(Base64, GivesBackAnyBytes) {
  std::mt19937_64 random(test_seed());
  for (int i = 0; i < 500; ++i) {
    std::string bytes(random() % 200, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random());
    EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
  }
}

TEST(Base64, RefusesWhatIsNone) {
  for (const char* text : {"Zg", "Zg=", "Z===", "====", "Zg==Zg==", " Zm9v", "Zm9v ", "Zm9\n", "Zm-_", "=m9v"}) {
    EXPECT_FALSE(from_base64(text)) << text;
  }
}

}  // namespace
}  // namespace walrus::security
