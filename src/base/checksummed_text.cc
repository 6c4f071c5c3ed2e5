#include "base/checksummed_text.h"

#include <fmt/core.h>

#include <charconv>

#include "base/crc32c.h"

namespace walrus {
namespace {

constexpr std::string_view kChecksumLabel = "crc32c ";

}  // namespace

std::string with_checksum(std::string_view text) {
  return fmt::format("{}{}{:08x}\n", text, kChecksumLabel, crc32c(text));
}

std::optional<std::string_view> without_checksum(std::string_view file) {
  const std::string_view text = file.substr(0, file.rfind(kChecksumLabel));
  if (with_checksum(text) != file) return std::nullopt;
  return text;
}

std::string with_leading_checksum(std::string_view text) { return fmt::format("{:08x}\n{}", crc32c(text), text); }

std::optional<std::string_view> without_leading_checksum(std::string_view file) {
  const std::string_view text = file.substr(file.find('\n') + 1);
  if (with_leading_checksum(text) != file) return std::nullopt;
  return text;
}

std::string number_file(std::string_view name, std::uint64_t number) {
  return with_checksum(fmt::format("walrus {} 1\n{}\n", name, number));
}

std::optional<std::uint64_t> parse_number_file(std::string_view name, std::string_view file) {
  const std::string_view rest = file.substr(file.find('\n') + 1);  // the whole file, if it has no newline
  std::uint64_t number = 0;
  std::from_chars(rest.data(), rest.data() + rest.size(), number);
  if (number_file(name, number) != file) return std::nullopt;
  return number;
}

}  // namespace walrus
