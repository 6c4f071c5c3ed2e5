#include "server/intended_restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <string_view>
#include <utility>

#include "base/edit_distance.h"
#include "base/text_encoding.h"
#include "base/text_file.h"
#include "server/setting_names.h"
#include "settings/config_file.h"

namespace walrus::server {
namespace {

/// Values by the letters_of() their name. The first source that has a name counts.
using TypedValues = std::map<std::string, std::string>;

/// "datadir" for --data-dir, data_dir and WALRUS_DATA_DIR.
std::string letters_of(std::string_view name) {
  constexpr std::string_view kProgram = "walrus";
  constexpr std::size_t kMaxLetters = 64;
  std::string letters = lower_case(name);
  std::erase_if(letters, [](char c) { return c < 'a' || c > 'z'; });
  return letters.substr(letters.starts_with(kProgram) ? kProgram.size() : 0, kMaxLetters);
}

/// Word processors turn two hyphens into a dash.
bool is_typed_flag(std::string_view word) {
  return word.starts_with('-') || word.starts_with("–") || word.starts_with("—");
}

/// A word that is not the value of a flag counts as a flag, as in `walrusd restore`.
TypedValues typed_flags(const std::vector<std::string>& arguments) {
  TypedValues values;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    const std::size_t equals = word.find('=');
    std::string value;
    if (equals != std::string::npos) {
      value = word.substr(equals + 1);
    } else if (i + 1 < arguments.size() && !is_typed_flag(arguments[i + 1])) {
      value = arguments[++i];
    }
    values.emplace(letters_of(word.substr(0, equals)), value);
  }
  return values;
}

Status add_typed_lines(std::string_view text, TypedValues& values) {
  WALRUS_ASSIGN(const auto lines, settings::parse_config_file(text));
  for (const settings::ConfigLine& line : lines) {
    if (line.values.size() == 1) values.emplace(letters_of(line.name), line.values.front());
  }
  return {};
}

/// After a syntax error, which it returns, it adds each line that is right by itself, and the names of the others.
Status add_typed_file(const std::string& path, TypedValues& values) {
  WALRUS_ASSIGN(const std::string text, read_text_file(path));
  Status whole = add_typed_lines(text, values);
  if (whole) return whole;
  for (const auto range : std::views::split(text, '\n')) {
    const std::string_view line(range.begin(), range.end());
    if (!add_typed_lines(line, values)) values.emplace(letters_of(line.substr(0, line.find_first_of("=:"))), "");
  }
  return whole;
}

bool looks_like_restore(const std::string& letters) {
  constexpr std::size_t kMaxEdits = 4;  // as far as recover-from
  if (letters == "at" || letters == "timeline" || letters == "drill") return true;
  if (std::ranges::any_of(settings(), [&](const Setting& each) { return letters_of(each.name) == letters; })) {
    return false;
  }
  return letters.starts_with("restore") || edit_distance(letters, "restorefrom") <= kMaxEdits;
}

std::string typed_variable(const Environment& environment, const std::string& name) {
  return unquoted(environment(name).value_or(""));
}

}  // namespace

std::optional<Config> intended_restore(const std::vector<std::string>& arguments, const Environment& environment) {
  TypedValues values = typed_flags(arguments);
  if (values.contains("checkconfig")) return std::nullopt;
  for (const char* const name : {"WALRUS_CONFIG", "WALRUS_DATA_DIR", "WALRUS_NODE_ID"}) {
    if (const std::string value = typed_variable(environment, name); !value.empty()) {
      values.emplace(letters_of(name), value);
    }
  }
  const bool is_unreadable = values.contains("config") && !add_typed_file(values.at("config"), values);
  if (std::ranges::none_of(std::views::keys(values), looks_like_restore)) return std::nullopt;
  Config config;
  if (values.contains("nodeid")) (void)find_setting("node-id")->assign(config, values.at("nodeid"));
  if (is_unreadable || values.contains("dev")) config.data_dir.clear();
  if (values.contains("datadir")) config.data_dir = values.at("datadir");
  return config;
}

bool has_restore_variable(const std::vector<std::string>& names, const Environment& environment) {
  constexpr std::size_t kMaxEdits = 2;  // not WALRUS_RESTORE_PORT, which Kubernetes sets for a Service of that name
  return std::ranges::any_of(names, [&](const std::string& name) {
    return name.starts_with("WALRUS_") && edit_distance(letters_of(name), "restorefrom") <= kMaxEdits &&
           !typed_variable(environment, name).empty();
  });
}

}  // namespace walrus::server
