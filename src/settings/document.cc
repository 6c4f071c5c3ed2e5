#include "settings/document.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "settings/toml_library.h"

namespace walrus::settings {
namespace {

constexpr std::ptrdiff_t kMaxDotsInLine = 500;  // the library recurses for each part of a dotted key

Result<DocumentNode> document_of(const toml::node& from, std::size_t depth) {
  DocumentNode node{.line = from.source().begin.line};
  if (depth > kMaxDocumentDepth) return refuse_line(node.line, "it is nested too deeply");
  if (const toml::table* const table = from.as_table()) {
    node.kind = DocumentNode::Kind::kTable;
    for (const auto& [key, child] : *table) {
      WALRUS_ASSIGN(node.children.emplace_back(), document_of(child, depth + 1));
      node.children.back().name = from_ascii(key.str());
    }
  } else if (const toml::array* const list = from.as_array()) {
    node.kind = DocumentNode::Kind::kList;
    for (const toml::node& child : *list) {
      WALRUS_ASSIGN(node.children.emplace_back(), document_of(child, depth + 1));
    }
  } else if (from.is_string()) {
    node.text = from_ascii(**from.as_string());
  } else if (from.is_integer()) {
    node.text = std::to_string(**from.as_integer());
  } else if (from.is_floating_point()) {
    node.text = fmt::format("{}", **from.as_floating_point());
  } else if (from.is_boolean()) {
    node.text = **from.as_boolean() ? "true" : "false";
  } else {
    return refuse_line(node.line, "put a date or a time in quotes");
  }
  return node;
}

}  // namespace

Result<DocumentNode> parse_toml_document(std::string_view text) {
  std::size_t number = 0;
  for (const auto line : std::views::split(text, '\n')) {
    ++number;
    if (std::ranges::count(line, '.') > kMaxDotsInLine) return refuse_line(number, "it is too long");
  }
  const toml::parse_result parsed = toml::parse(as_ascii(text));
  if (!parsed) return refuse_line(parsed.error().source().begin.line, from_ascii(parsed.error().description()));
  return document_of(parsed.table(), 0);
}

}  // namespace walrus::settings
