#include "object_store/xml.h"

#include <charconv>
#include <utility>

namespace walrus::object_store {
namespace {

constexpr std::size_t kMaxXmlPathBytes = 256;
constexpr std::size_t kMaxXmlElements = 100'000;

/// 0 unless the entity stands for an ASCII character.
char entity_character(std::string_view name) {
  for (const auto& [known, character] :
       {std::pair{"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}}) {
    if (name == known) return character;
  }
  if (!name.starts_with('#')) return 0;
  const bool hex = name.starts_with("#x");
  unsigned code = 0;
  std::from_chars(name.data() + (hex ? 2 : 1), name.data() + name.size(), code, hex ? 16 : 10);
  return static_cast<char>(code < 128 ? code : 0);
}

std::string without_entities(std::string_view text) {
  constexpr std::size_t kLongestEntity = 8;
  std::string plain;
  while (!text.empty()) {
    const std::size_t end = text.front() == '&' ? text.substr(0, kLongestEntity).find(';') : std::string_view::npos;
    const char character = end != std::string_view::npos ? entity_character(text.substr(1, end - 1)) : '\0';
    plain += character != 0 ? character : text.front();
    text.remove_prefix(character != 0 ? end + 1 : 1);
  }
  return plain;
}

}  // namespace

Result<Xml> Xml::parse(std::string_view text) {
  Xml xml;
  std::string path;
  while (path.size() <= kMaxXmlPathBytes && xml.texts_.size() < kMaxXmlElements) {
    const std::size_t open = text.find('<');
    const std::size_t close = text.find('>', open);
    if (close == std::string_view::npos) break;
    const std::string_view content = text.substr(0, open);
    const std::string_view tag = text.substr(open + 1, close - open - 1);
    const std::string_view name = tag.substr(0, tag.find_first_of(" \t\r\n/", 1));
    text.remove_prefix(close + 1);
    if (tag.empty() || tag.starts_with('!')) break;
    if (tag.starts_with('?') || tag.ends_with('/')) continue;
    if (!tag.starts_with('/')) {
      path.append("/").append(name);
      continue;
    }
    if (!path.ends_with(name)) break;
    xml.texts_.emplace(path, without_entities(content));
    path.resize(path.size() - name.size());
    if (path.empty()) return xml;
  }
  return fail(ErrorCode::kCorrupt, "the response is not complete XML");
}

std::vector<std::string> Xml::all(const std::string& path) const {
  std::vector<std::string> found;
  for (auto [at, end] = texts_.equal_range(path); at != end; ++at) found.push_back(at->second);
  return found;
}

std::string Xml::first(const std::string& path) const {
  return texts_.contains(path) ? texts_.lower_bound(path)->second : "";
}

}  // namespace walrus::object_store
