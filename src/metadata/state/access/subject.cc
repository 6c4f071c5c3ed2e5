#include "metadata/state/access/subject.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "base/text_encoding.h"
#include "metadata/state/access/access.h"
#include "metadata/state/access/provider_prefix.h"

namespace walrus::metadata {
namespace {

struct SubjectAttribute {
  std::string keyword;  ///< in lower case
  std::string value;
  std::size_t part = 0;  ///< equal for attributes that are joined by +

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

std::vector<SubjectAttribute> attributes_as_written(std::string_view text) {
  if (constexpr std::string_view kLabel = "subject="; text.starts_with(kLabel)) text.remove_prefix(kLabel.size());
  const bool has_slashes = text.starts_with('/');
  if (has_slashes) text.remove_prefix(1);
  const std::string_view whole = text;
  std::vector<SubjectAttribute> attributes;
  for (std::size_t part = 0; !text.empty();) {
    const std::string keyword = lower_case(take_subject_part(text, "="));
    const bool is_der = text.starts_with('#');
    const std::string value = take_subject_part(text, has_slashes ? "/+" : ",+");
    attributes.push_back({keyword, is_der ? text_of_der(value) : value, part});
    if (whole[whole.size() - text.size() - 1] != '+') ++part;
  }
  return attributes;
}

bool has_keyword(const SubjectAttribute& attribute, std::initializer_list<std::string_view> keywords) {
  return std::ranges::count(keywords, attribute.keyword) > 0;
}

/// It names an organization, a domain or a place, which many owners share.
bool is_realm(const SubjectAttribute& attribute) {
  return has_keyword(attribute, {"o", "c", "dc", "l", "st", "street"});
}

/// Keywords that RFC 2253 lacks are left out, since each tool spells them differently.
std::vector<SubjectAttribute> sorted_attributes(std::string_view text) {
  std::vector<SubjectAttribute> attributes = attributes_as_written(text);
  for (SubjectAttribute& attribute : attributes) {
    if (!is_realm(attribute) && !has_keyword(attribute, {"cn", "ou", "uid"})) attribute.keyword.clear();
    attribute.part = 0;
  }
  std::ranges::sort(attributes);
  return attributes;
}

/// RFC 2253 writes the owner first and the root last, unless the subject was given to openssl in that order, too.
std::vector<SubjectAttribute> most_specific_first(std::string_view subject) {
  std::vector<SubjectAttribute> attributes = attributes_as_written(subject);
  const auto is_root = [](const SubjectAttribute& one) { return is_realm(one) || one.keyword == "ou"; };
  const auto last_root = std::ranges::find_if(attributes.rbegin(), attributes.rend(), is_root);
  const auto last_name = std::ranges::find(attributes.rbegin(), attributes.rend(), "cn", &SubjectAttribute::keyword);
  if (last_root != attributes.rend() && last_name < last_root) std::ranges::reverse(attributes);
  return attributes;
}

bool is_reserved_name(std::string_view name) {
  return name == kAny || name == kAnonymous || name.contains('=') || name.starts_with(kGroupPrefix) ||
         user_type_length(name) > 0 || !provider_prefix_in(name).empty();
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

bool has_name(std::string_view subject, std::string_view name) {
  if (!subject.contains(name) && !subject.contains('\\')) return false;  // spares most calls the parsing
  return std::ranges::any_of(attributes_as_written(subject), [name](const SubjectAttribute& one) {
    return one.value == name && has_keyword(one, {"cn", "uid", "dns", "ip"});
  });
}

std::string short_name_of(std::string_view subject) {
  constexpr std::string_view kEmailAddress = "1.2.840.113549.1.9.1";  // openssl puts it after the common name
  constexpr std::string_view kSerialNumber = "2.5.4.5";
  const std::vector<SubjectAttribute> attributes = most_specific_first(subject);
  const auto name = std::ranges::find_if(
      attributes, [](const SubjectAttribute& one) { return has_keyword(one, {"cn", "dns", "ip"}); });
  if (name == attributes.end() || is_reserved_name(name->value)) return {};
  for (auto other = attributes.begin(); other != attributes.end(); ++other) {
    if (other->value == name->value || is_realm(*other) || other->keyword == kEmailAddress) continue;
    if (other < name || other->part == name->part || has_keyword(*other, {"uid", kSerialNumber})) return {};
  }
  return name->value;
}

std::string_view without_alternative_name(std::string_view subject) {
  if (subject.starts_with("DNS=") || subject.starts_with("IP=")) take_subject_part(subject, ",");
  return subject;
}

std::size_t user_type_length(std::string_view name) {
  constexpr std::string_view kUserType = "user:";
  return lower_case(name.substr(0, kUserType.size())) == kUserType ? kUserType.size() : 0;
}

}  // namespace walrus::metadata
