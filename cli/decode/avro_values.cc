#include "cli/decode/avro_values.h"

#include <fmt/chrono.h>
#include <fmt/core.h>

#include <ctime>
#include <vector>

#include "cli/api.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kMaxDecimalBytes = 64;
constexpr std::uint64_t kMaxDecimalScale = 200;
constexpr std::int64_t kSecondsOfDay = 86'400;
constexpr std::int64_t kDaysToYear1000 = -354'285;
constexpr std::int64_t kDaysToYear10000 = 2'932'897;

}  // namespace

std::string json_string(std::string_view text) { return json_line(text); }

std::string avro_integer_json(std::int64_t value, std::string_view logical_type) {
  if (value >= kDaysToYear1000 && value < kDaysToYear10000 && logical_type == "date") {
    return fmt::format("\"{:%F}\"", fmt::gmtime(static_cast<std::time_t>(value * kSecondsOfDay)));
  }
  const int digits = logical_type == "timestamp-millis"   ? 3
                     : logical_type == "timestamp-micros" ? 6
                     : logical_type == "timestamp-nanos"  ? 9
                                                          : 0;
  const std::int64_t per_second = digits == 3 ? 1'000 : digits == 6 ? 1'000'000 : 1'000'000'000;
  const std::int64_t fraction = (value % per_second + per_second) % per_second;
  const std::int64_t seconds = value / per_second - (value % per_second < 0 ? 1 : 0);
  if (digits == 0 || seconds < kDaysToYear1000 * kSecondsOfDay || seconds >= kDaysToYear10000 * kSecondsOfDay) {
    return std::to_string(value);
  }
  return fmt::format("\"{:%FT%T}.{:0{}}Z\"", fmt::gmtime(static_cast<std::time_t>(seconds)), fraction, digits);
}

std::string avro_bytes_json(std::string_view bytes) {
  std::string text = "\"0x";
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text + '"';
}

std::string avro_decimal_json(std::string_view bytes, std::uint64_t scale) {
  if (bytes.size() > kMaxDecimalBytes || scale > kMaxDecimalScale) return avro_bytes_json(bytes);
  const bool is_negative = !bytes.empty() && static_cast<unsigned char>(bytes.front()) >= 0x80;
  std::vector<unsigned> digits(scale + 1);  // the lowest first
  const auto multiply_and_add = [&digits](unsigned factor, unsigned carry) {
    for (unsigned& digit : digits) {
      carry += digit * factor;
      digit = carry % 10;
      carry /= 10;
    }
    for (; carry > 0; carry /= 10) digits.push_back(carry % 10);
  };
  for (const char byte : bytes) multiply_and_add(256, static_cast<unsigned char>(is_negative ? ~byte : byte));
  multiply_and_add(1, is_negative ? 1 : 0);
  std::string text = is_negative ? "-" : "";
  for (std::size_t i = digits.size(); i-- > 0;) {
    text += static_cast<char>('0' + digits[i]);
    if (i == scale && i > 0) text += '.';
  }
  return text;
}

}  // namespace walrus::cli
