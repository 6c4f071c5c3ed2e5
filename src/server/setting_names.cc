#include "server/setting_names.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>

#include "base/edit_distance.h"
#include "base/text_encoding.h"
#include "server/config.h"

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
std::optional<Names> nearest_name(const std::string& variable, const std::vector<Names>& known) {
  constexpr std::size_t kLongestName = 64;
  if (variable.size() > kLongestName) return std::nullopt;
  std::size_t fewest = std::clamp<std::size_t>(variable.size() / 5, 1, 3) + 1;
  std::optional<Names> nearest;
  for (const Names& names : known) {
    const std::size_t edits = std::min(edit_distance(variable, as_variable(names.setting)),
                                       edit_distance(variable, as_variable(names.variable)));
    if (edits < fewest) nearest = names;
    fewest = std::min(fewest, edits);
  }
  return nearest;
}

/// The variable of which `name` is a misspelling.
std::optional<std::string> meant_variable(const std::string& name) {
  const std::string variable = as_variable(name);
  if (variable.size() == name.size()) return std::nullopt;  // without the prefix: another program's
  std::vector<Names> known = known_names();
  known.push_back({"admin-user", kAdminUserVariable});  // not a setting, so that no file contains a password
  const auto meant = nearest_name(variable, known);
  if (!meant || meant->variable == name) return std::nullopt;
  return meant->variable;
}

std::string has_no_effect(const std::string& name, const std::string& meant) {
  return fmt::format("{} has no effect; did you mean {}?", name, meant);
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
  if (as_variable(written) == "RESTORE_FROM") return "; a restore takes the flag --restore-from";
  const auto meant = nearest_name(as_variable(written), known_names());
  return meant ? fmt::format("; did you mean {}?", meant->setting) : "";
}

std::vector<std::string> misspelt_variables(const std::vector<std::string>& names) {
  std::vector<std::string> warnings;
  for (const std::string& name : names) {
    if (const auto meant = meant_variable(name)) warnings.push_back(has_no_effect(name, *meant));
  }
  return warnings;
}

bool protects_node(std::string_view variable) {
  constexpr auto kProtecting = std::to_array<std::string_view>(
      {kAdminUserVariable, "WALRUS_ADMIN_USER_FILE", "WALRUS_REQUIRE_LOGIN", "WALRUS_TLS_CERT", "WALRUS_TLS_CA",
       "WALRUS_TLS_CLIENT_CA", "WALRUS_TLS_CLIENTS", "WALRUS_KAFKA_LISTENER_PROTOCOLS"});
  return std::ranges::count(kProtecting, variable) > 0;
}

Status check_misspelt_protection(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const auto meant = meant_variable(name);
    if (!meant || !protects_node(*meant) || std::ranges::count(names, *meant) > 0) continue;
    return fail(
        ErrorCode::kInvalidArgument,
        has_no_effect(name, *meant) + " The node would be less secure without it: correct the name, or unset it");
  }
  return {};
}

}  // namespace walrus::server
