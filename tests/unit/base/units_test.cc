#include "base/units.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace walrus {
namespace {

TEST(ParseSize, TakesSizesAsPeopleTypeThem) {
  for (const char* text : {"536870912", "536_870_912", "512MiB", "512 MiB", "512Mi", "512m", "0.5G", ".5G", "524288k",
                           "536870912B", "512MiB/s"}) {
    EXPECT_EQ(parse_size(text).value_or(0), 512U << 20U) << text;
  }
  EXPECT_EQ(parse_size("1.5GB").value_or(0), 1'500'000'000U);
  for (const char* text :
       {"", "G", ".", "-1", "1,5G", "1e9", "inf", "nan", "50%", "1 gig", "1GG", "99999999999T", "0.4", "_1", "7d"}) {
    EXPECT_FALSE(parse_size(text)) << text;
  }
}

TEST(ParseDuration, AddsUpNumbersWithUnits) {
  for (const char* text :
       {"90m", "90min", "90 minutes", "1.5h", "1.5 hrs", "1h30m", "1H 30min", "5400s", "5400000ms"}) {
    EXPECT_EQ(parse_duration_ms(text).value_or(0), 5'400'000U) << text;
  }
  EXPECT_EQ(parse_duration_ms("1w").value_or(0), parse_duration_ms("7 days").value_or(1));
  EXPECT_EQ(parse_duration_ms("0s").value_or(1), 0U);
}

TEST(ParseDuration, GuessesNoUnit) {
  for (const char* text : {"", "30", "1h30", "6M", "6mo", "1y", "-1h", "h", "0.1ms", "1GiB", "99999999999999w"}) {
    EXPECT_FALSE(parse_duration_ms(text)) << text;
  }
}

TEST(AsPlainNumber, ConvertsOnlyNumbersWithUnits) {
  const auto plain = [](std::string_view text, Unit unit) { return as_plain_number(text, unit).value_or("refused"); };
  EXPECT_EQ(plain("2m", Unit::kBytes), "2097152");
  EXPECT_EQ(plain("2m", Unit::kMilliseconds), "120000");
  EXPECT_EQ(plain("2m", Unit::kSeconds), "120");
  EXPECT_EQ(plain("2m", Unit::kNone), "2m");
  EXPECT_EQ(plain("1500ms", Unit::kSeconds), "refused");
  for (const char* text : {"", "30", "-1", "forever", "18446744073709551615"}) {
    EXPECT_EQ(plain(text, Unit::kSeconds), text);
  }
}

}  // namespace
}  // namespace walrus
