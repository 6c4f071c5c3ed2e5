#include "metadata/state/access/subject.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/text_encoding.h"

namespace walrus::metadata {
namespace {

struct SubjectAttribute {
  std::string keyword;  ///< in lower case; empty unless RFC 2253 has it
  std::string value;

  friend auto operator<=>(const SubjectAttribute&, const SubjectAttribute&) = default;
};

/// The byte of the two hex digits at the beginning.
std::optional<char> leading_hex_byte(std::string_view text) {
  unsigned char byte = 0;
  if (text.size() < 2 || std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2) return {};
  return static_cast<char>(byte);
}

/// "a@b" of "#1603614062", which is DER: a tag, a length and the text.
std::string text_of_der(std::string_view value) {
  std::string der;
  for (value.remove_prefix(1); const auto byte = leading_hex_byte(value); value.remove_prefix(2)) der += *byte;
  const std::size_t length_bytes = der.size() > 1 && (der[1] & 0x80) != 0 ? der[1] & 0x7f : 0;
  return der.erase(0, 2 + length_bytes);
}

/// Takes the text up to one of the separators, and that one. Returns it without quotes, escapes and outer blanks.
std::string take_subject_part(std::string_view& text, std::string_view separators) {
  std::string part;
  std::size_t kept = 0;
  const bool has_slashes = separators.contains('/');  // that spelling has no quotes, and few escapes
  for (bool quoted = false; !text.empty();) {
    const char c = text.front();
    text.remove_prefix(1);
    if (!quoted && separators.contains(c)) break;
    const bool is_hex = text.starts_with('x') && leading_hex_byte(text.substr(1));
    if (c == '"' && !has_slashes) {
      quoted = !quoted;
    } else if (c == '\\' && !text.empty() && (!has_slashes || is_hex || separators.contains(text.front()))) {
      if (is_hex) text.remove_prefix(1);
      const std::optional<char> byte = leading_hex_byte(text);
      part += byte.value_or(text.front());
      text.remove_prefix(byte ? 2 : 1);
    } else if (c != ' ' || quoted || !part.empty()) {
      part += c;
    }
    if (c != ' ') kept = part.size();
  }
  return part.erase(kept);
}

std::vector<SubjectAttribute> sorted_attributes(std::string_view text) {
  constexpr std::string_view kKeywords[] = {"cn", "l", "st", "o", "ou", "c", "dc", "uid", "street"};
  if (constexpr std::string_view kLabel = "subject="; text.starts_with(kLabel)) text.remove_prefix(kLabel.size());
  const bool has_slashes = text.starts_with('/');
  if (has_slashes) text.remove_prefix(1);
  std::vector<SubjectAttribute> attributes;
  while (!text.empty()) {
    std::string keyword = lower_case(take_subject_part(text, "="));
    if (std::ranges::count(kKeywords, keyword) == 0) keyword.clear();
    const bool is_der = text.starts_with('#');
    const std::string value = take_subject_part(text, has_slashes ? "/+" : ",+");
    attributes.push_back({keyword, is_der ? text_of_der(value) : value});
  }
  std::ranges::sort(attributes);
  return attributes;
}

}  // namespace

bool same_subject(std::string_view written, std::string_view subject) {
  if (written == subject) return true;
  for (const char c : subject) {
    if (written.empty() || written.front() != c) return false;
    written.remove_prefix(c == ',' && written.starts_with(", ") ? 2 : 1);
  }
  return written.empty();
}

bool same_attributes(std::string_view written, std::string_view subject) {
  return written.contains('=') && sorted_attributes(written) == sorted_attributes(subject);
}

bool has_common_name(std::string_view subject, std::string_view name) {
  if (!subject.contains(name) && !subject.contains('\\')) return false;  // spares most calls the parsing
  return std::ranges::binary_search(sorted_attributes(subject), SubjectAttribute{"cn", std::string(name)});
}

}  // namespace walrus::metadata
