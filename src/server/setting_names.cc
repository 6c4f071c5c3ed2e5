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

/// The known name within a small edit distance: one for a short name, three at most.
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

/// The variables of walrus-cli, of the image, and of the project's scripts, which may share an environment with a node.
bool is_of_other_program(std::string_view variable) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"ADDR", "USER", "PASSWORD", "PROFILE", "TOKEN_FILE", "AS_KAFKA", "IMAGE_DEFAULTS", "CLI", "SOURCE", "PROGRAMS",
       "BUILD_DIR", "JOBS", "NO_DEPS", "CMAKE_FLAGS", "REGISTRY_USER", "REGISTRY_PASSWORD"});
  return std::ranges::count(kNames, variable) > 0 || variable.starts_with("RUN_") || variable.starts_with("TEST_");
}

/// Kubernetes tells each pod of a Service `walrus-x` with WALRUS_X_SERVICE_HOST, WALRUS_X_SERVICE_PORT, WALRUS_X_PORT,
/// and variables whose names go on from the last two.
bool is_service_link(const std::string& name, const std::vector<std::string>& names) {
  constexpr std::string_view kHost = "SERVICE_HOST";
  return std::ranges::any_of(names, [&](const std::string& other) {
    if (!other.starts_with(kPrefix) || !other.ends_with(kHost)) return false;
    const std::string service = other.substr(0, other.size() - kHost.size());
    return name == other || name.starts_with(service + "SERVICE_PORT") || name.starts_with(service + "PORT");
  });
}

/// The variable that is spelt like `name`, or else the longest that shares its first words with it.
std::string suggest_variable(const std::string& name, const std::vector<Names>& known) {
  if (const auto meant = nearest_name(as_variable(name), known)) {
    return fmt::format("; did you mean {}?", meant->variable);
  }
  if (name.starts_with("WALRUS_ADMIN_PASS") || name.starts_with("WALRUS_ADMIN_USERNAME")) {
    return fmt::format("; the first administrator is {}=NAME:PASSWORD", kAdminUserVariable);
  }
  std::string_view longest;
  for (const Names& each : known) {
    if (name.starts_with(each.variable) && each.variable.size() > longest.size()) longest = each.variable;
  }
  return longest.empty() ? "; walrusd --help lists the variables" : fmt::format("; did you mean {}?", longest);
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

Status check_variables(const std::vector<std::string>& names) {
  std::vector<Names> known = known_names();
  known.push_back({"admin-user", kAdminUserVariable});  // not settings, so that no file contains a secret
  known.push_back({"join-token", kJoinTokenVariable});
  std::string refusals;
  for (const std::string& name : names) {
    if (!upper_case(name).starts_with(kPrefix) || std::ranges::count(known, name, &Names::variable) > 0) continue;
    const std::string_view variable = std::string_view(name).substr(kPrefix.size());
    const bool is_misspelt = variable.starts_with("TEST_") && nearest_name(std::string(variable), known);
    if ((is_of_other_program(variable) && !is_misspelt) || is_service_link(name, names)) continue;
    const bool is_restore =
        variable.starts_with("RESTORE") || variable == "AT" || variable == "TIMELINE" || variable == "DRILL";
    refusals +=
        fmt::format("{}{}: no such variable{}", refusals.empty() ? "" : "\nwalrusd: ", printable(name),
                    is_restore ? "; a restore takes flags, such as --restore-from" : suggest_variable(name, known));
  }
  return refusals.empty() ? Status() : fail(ErrorCode::kInvalidArgument, refusals);
}

bool protects_node(std::string_view variable) {
  constexpr auto kProtecting = std::to_array<std::string_view>(
      {kAdminUserVariable, "WALRUS_ADMIN_USER_FILE", "WALRUS_REQUIRE_LOGIN", "WALRUS_TLS_CERT", "WALRUS_TLS_CA",
       "WALRUS_TLS_CLIENT_CA", "WALRUS_TLS_CLIENTS", "WALRUS_KAFKA_LISTENER_PROTOCOLS", "WALRUS_JOIN_TOKEN_FILE"});
  return std::ranges::count(kProtecting, variable) > 0;
}

}  // namespace walrus::server
