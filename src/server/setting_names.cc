#include "server/setting_names.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <optional>

#include "base/edit_distance.h"
#include "base/text_encoding.h"

namespace walrus::server {
namespace {

constexpr std::string_view kPrefix = "WALRUS_";

/// client-port → CLIENT_PORT
std::string as_variable(std::string_view name) {
  std::string variable = upper_case(name);
  std::ranges::replace(variable, '-', '_');
  return variable.substr(variable.starts_with(kPrefix) ? kPrefix.size() : 0);
}

struct Names {
  std::string setting;
  std::string variable;
};

std::vector<Names> known_names() {
  std::vector<Names> names = {{"config", "WALRUS_CONFIG"}};
  for (const Setting& setting : settings()) names.push_back({setting.name, setting.variable});
  return names;
}

/// The known name within a small edit distance: one for a short name, three at most. That is tight enough not to match
/// other programs' variables, such as WALRUS_MAX_SEGMENT_BYTES, WALRUS_JOBS and those that Kubernetes sets.
std::optional<Names> nearest_name(const std::string& variable) {
  constexpr std::size_t kLongestName = 64;
  if (variable.size() > kLongestName) return std::nullopt;
  std::size_t fewest = std::clamp<std::size_t>(variable.size() / 5, 1, 3) + 1;
  std::optional<Names> nearest;
  for (const Names& names : known_names()) {
    const std::size_t edits = std::min(edit_distance(variable, as_variable(names.setting)),
                                       edit_distance(variable, as_variable(names.variable)));
    if (edits < fewest) nearest = names;
    fewest = std::min(fewest, edits);
  }
  return nearest;
}

}  // namespace

const Setting* find_setting(std::string_view written) {
  const std::string variable = as_variable(written);
  const auto found = std::ranges::find_if(settings(), [&](const Setting& setting) {
    return variable == as_variable(setting.name) || variable == as_variable(setting.variable);
  });
  return found == settings().end() ? nullptr : &*found;
}

std::string suggest_setting(std::string_view written) {
  const auto meant = nearest_name(as_variable(written));
  return meant ? fmt::format("; did you mean {}?", meant->setting) : "";
}

std::vector<std::string> misspelt_variables(const std::vector<std::string>& names) {
  std::vector<std::string> warnings;
  for (const std::string& name : names) {
    const std::string variable = as_variable(name);
    if (variable.size() == name.size()) continue;  // without the prefix: another program's
    if (name == kAdminUserVariable) continue;
    const auto meant = nearest_name(variable);
    if (!meant || meant->variable == name) continue;
    warnings.push_back(fmt::format("{} has no effect; did you mean {}?", name, meant->variable));
  }
  return warnings;
}

}  // namespace walrus::server
