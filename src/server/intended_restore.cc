#include "server/intended_restore.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "base/edit_distance.h"
#include "base/text_file.h"
#include "server/setting_names.h"
#include "settings/config_file.h"

namespace walrus::server {
namespace {

/// Values by the name of their flag, without its dashes. The first source that has a name counts.
using TypedValues = std::map<std::string, std::string>;

TypedValues typed_flags(const std::vector<std::string>& arguments) {
  TypedValues values;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    const std::size_t name = word.find_first_not_of('-');
    if (name == 0 || name == std::string::npos) continue;
    const std::size_t equals = word.find('=');
    const std::string next = i + 1 < arguments.size() && !arguments[i + 1].starts_with('-') ? arguments[i + 1] : "";
    values.emplace(word.substr(name, equals - name), equals == std::string::npos ? next : word.substr(equals + 1));
  }
  return values;
}

Status add_typed_lines(const std::string& path, TypedValues& values) {
  WALRUS_ASSIGN(const std::string text, read_text_file(path));
  WALRUS_ASSIGN(const auto lines, settings::parse_config_file(text));
  for (const settings::ConfigLine& line : lines) {
    const Setting* const setting = find_setting(line.name);
    if (line.values.size() == 1) values.emplace(setting != nullptr ? setting->name : line.name, line.values.front());
  }
  return {};
}

bool looks_like_restore(const std::string& name) {
  constexpr std::size_t kMaxEdits = 4;  // as far as recover-from
  if (name == "at" || name == "timeline" || name == "drill") return true;
  return find_setting(name) == nullptr &&
         (name.starts_with("restore") || edit_distance(name, "restore-from") <= kMaxEdits);
}

}  // namespace

std::optional<Config> intended_restore(const std::vector<std::string>& arguments, const Environment& environment) {
  TypedValues values = typed_flags(arguments);
  if (values.contains("check-config") || values.contains("join")) return std::nullopt;
  for (const auto& [name, variable] :
       {std::pair("config", "WALRUS_CONFIG"), {"data-dir", "WALRUS_DATA_DIR"}, {"node-id", "WALRUS_NODE_ID"}}) {
    const std::string value = unquoted(environment(variable).value_or(""));
    if (!value.empty()) values.emplace(name, value);
  }
  const bool is_unreadable = values.contains("config") && !add_typed_lines(values.at("config"), values);
  if (std::ranges::none_of(std::views::keys(values), looks_like_restore)) return std::nullopt;
  Config config;
  if (values.contains("node-id")) (void)find_setting("node-id")->assign(config, values.at("node-id"));
  if (is_unreadable || values.contains("dev")) config.data_dir.clear();
  if (values.contains("data-dir")) config.data_dir = values.at("data-dir");
  return config;
}

}  // namespace walrus::server
