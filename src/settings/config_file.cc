#include "settings/config_file.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/text_encoding.h"
#include "settings/plain_line.h"
#include "settings/toml_library.h"

namespace walrus::settings {
namespace {

/// The file as the TOML library gets it. Each plain line becomes `name = 0`, and its values are kept here, so that what
/// the library would reject or misread (`level = info`, `data-dir = 1_0`) keeps its meaning.
struct Prepared {
  std::string toml;
  std::map<std::size_t, std::vector<std::string>> plain;  // values by line
  // Values as version 0.1 read them, for lines with TOML's escapes.
  std::map<std::size_t, std::vector<std::string>> former;
};

Result<Prepared> prepare(std::string_view text) {
  Prepared prepared;
  std::set<std::string, std::less<>> names;  // the names seen in the current section
  for (std::size_t number = 1; !text.empty(); ++number) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    line = line.substr(0, line.find_last_not_of('\r') + 1);
    if (line.substr(std::min(line.find_first_not_of(" \t"), line.size())).starts_with('[')) names.clear();
    if (auto plain = parse_plain_line(line)) {
      if (!names.insert(plain->name).second) return refuse_line(number, plain->name + ": given twice");
      if (line.contains('\\') && toml::parse(as_ascii(line))) {
        prepared.toml += as_ascii(line);
        prepared.former[number] = std::move(plain->values);
      } else {
        prepared.toml += plain->name.contains('+') ? '"' + plain->name + "\" = 0" : plain->name + " = 0";
        prepared.plain[number] = std::move(plain->values);
      }
    } else if (!is_blank_line(line)) {
      prepared.toml += as_ascii(line);
    }
    prepared.toml += '\n';
  }
  return prepared;
}

/// One value as the text that a flag would have; nullopt for a value that no setting can have.
std::optional<std::string> text_of(const toml::node& node) {
  const toml::source_region& region = node.source();
  if (const auto* text = node.as_string()) {
    return region.begin.line == region.end.line ? std::optional(from_ascii(**text)) : std::nullopt;
  }
  if (const auto* number = node.as_integer()) return std::to_string(**number);
  if (const auto* yes = node.as_boolean()) return **yes ? "true" : "false";
  return std::nullopt;
}

class SettingReader {
 public:
  explicit SettingReader(Prepared& prepared) : prepared_(prepared) {}

  Status read(const toml::table& table, const std::string& section) {
    for (const auto& [key, node] : table) {
      const std::string last = from_ascii(key.str());
      const std::string name = section.empty() ? last : fmt::format("{}-{}", section, last);
      if (const toml::table* inner = node.as_table()) {
        const bool all_ours = name == "walrus" || name == "walrusd";
        WALRUS_TRY(read(*inner, all_ours ? std::string() : name));
      } else {
        WALRUS_TRY(add(node, name));
      }
    }
    return {};
  }
  std::vector<ConfigLine> take() {
    std::ranges::sort(lines_, {}, &ConfigLine::number);
    return std::move(lines_);
  }

 private:
  Status add(const toml::node& node, const std::string& name) {
    ConfigLine line{.number = node.source().begin.line, .name = name};
    if (const auto plain = prepared_.plain.find(line.number); plain != prepared_.plain.end()) {
      line.values = std::move(plain->second);
    } else {
      WALRUS_ASSIGN(line.values, values_of(node, name));
      const auto former = prepared_.former.find(line.number);
      if (former != prepared_.former.end() && former->second != line.values) line.former = former->second;
    }
    lines_.push_back(std::move(line));
    return {};
  }

  static Result<std::vector<std::string>> values_of(const toml::node& node, const std::string& name) {
    std::vector<std::string> values;
    const auto take = [&](const toml::node& one) {
      auto text = text_of(one);
      if (text) values.push_back(std::move(*text));
      return text.has_value();
    };
    const toml::array* const list = node.as_array();
    const bool understood = list != nullptr ? std::ranges::all_of(*list, take) : take(node);
    if (understood) return values;
    return refuse_line(node.source().begin.line, name + ": a setting is a text of one line, a whole number, or a list");
  }

  Prepared& prepared_;
  std::vector<ConfigLine> lines_;
};

}  // namespace

Result<std::vector<ConfigLine>> parse_config_file(std::string_view text) {
  WALRUS_ASSIGN(const std::string decoded, to_utf8(text));
  WALRUS_ASSIGN(Prepared prepared, prepare(decoded));
  const toml::parse_result parsed = toml::parse(prepared.toml);
  if (!parsed) {
    const toml::parse_error& error = parsed.error();
    return refuse_line(error.source().begin.line,
                       fmt::format("expected `name = value` as in TOML: {}", from_ascii(error.description())));
  }
  SettingReader reader(prepared);
  WALRUS_TRY(reader.read(parsed.table(), ""));
  return reader.take();
}

}  // namespace walrus::settings
