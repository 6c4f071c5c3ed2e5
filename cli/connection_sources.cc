#include "cli/connection_sources.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include "cli/address_variable.h"
#include "cli/console.h"
#include "client/answer.h"
#include "walrus/client/endpoint.h"

namespace walrus::cli {
namespace {

struct ConnectionVariable {
  const char* name;
  std::optional<std::string> ConnectionConfig::* member;
};
constexpr ConnectionVariable kConnectionVariables[] = {{kAddressVariable, &ConnectionConfig::addresses},
                                                       {"WALRUS_TLS_CA", &ConnectionConfig::ca},
                                                       {"WALRUS_USER", &ConnectionConfig::user},
                                                       {"WALRUS_PASSWORD", &ConnectionConfig::password},
                                                       {"WALRUS_TOKEN_FILE", &ConnectionConfig::token_file}};

std::optional<std::string> read_variable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr && *value != '\0' ? std::optional<std::string>(value) : std::nullopt;
}

/// Whether both have addresses, and the profile lacks one of those in WALRUS_ADDR.
bool may_be_two_clusters(const ConnectionConfig& variables, const ConnectionConfig& profile) {
  if (!variables.addresses || !profile.addresses) return false;
  const auto exported = client::parse_endpoints(*variables.addresses);
  const auto listed = client::parse_endpoints(*profile.addresses);
  return !exported || !listed || !std::ranges::all_of(*exported, [&](const client::Endpoint& node) {
    return std::ranges::any_of(*listed,
                               [&](const auto& each) { return each.host == node.host && each.port == node.port; });
  });
}

/// The variables that still apply beside --profile. Those of another cluster do not, so its token is never sent here.
ConnectionConfig beside_typed_profile(const ConnectionConfig& variables, const ConnectionConfig& profile,
                                      const ConnectionConfig& flags) {
  ConnectionConfig kept = may_be_two_clusters(variables, profile) ? ConnectionConfig() : variables;
  if (profile.addresses) kept.addresses.reset();
  if (profile.ca) kept.ca.reset();
  if (profile.user || profile.token_file) kept.user = kept.token_file = std::nullopt;
  const bool has_password = (profile.password || profile.password_file) && (!flags.user || flags.user == profile.user);
  const bool is_of_other_user = variables.user && !kept.user && !flags.user && variables.user != profile.user;
  kept.password = has_password || is_of_other_user ? std::nullopt : variables.password;
  return kept;
}

}  // namespace

client::Result<ConnectionConfig> combine_sources(ConnectionConfig flags, const std::string& typed_profile) {
  const bool is_typed = !typed_profile.empty();
  const std::string name = is_typed ? typed_profile : read_variable("WALRUS_PROFILE").value_or("");
  const auto profile = read_profile(name);
  if (!profile) return profile;
  ConnectionConfig variables;
  for (const auto& [variable, member] : kConnectionVariables) variables.*member = read_variable(variable);
  if (!is_typed && !name.empty() && !flags.addresses && may_be_two_clusters(variables, *profile)) {
    return client::invalid_request(
        fmt::format("WALRUS_ADDR is {}, but the profile {} of WALRUS_PROFILE has {}: unset one of the variables, or "
                    "choose with --profile or --addr",
                    *variables.addresses, name, *profile->addresses));
  }
  const ConnectionConfig kept = is_typed ? beside_typed_profile(variables, *profile, flags) : variables;
  std::vector<const char*> overridden;
  for (const auto& [variable, member] : kConnectionVariables) {
    if (flags.*member) continue;
    flags.*member = kept.*member;
    if (variables.*member != kept.*member && variables.*member != (*profile).*member) overridden.push_back(variable);
  }
  if (!overridden.empty()) print_error(fmt::format("--profile {} overrides {}", name, fmt::join(overridden, ", ")));
  complete(flags, *profile);
  return flags;
}

}  // namespace walrus::cli
