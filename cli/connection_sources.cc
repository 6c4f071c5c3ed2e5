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

/// Whether both have addresses, and the profile lacks one of the others.
bool may_be_two_clusters(const ConnectionConfig& other, const ConnectionConfig& profile) {
  if (!other.addresses || !profile.addresses) return false;
  const auto named = client::parse_endpoints(*other.addresses);
  const auto listed = client::parse_endpoints(*profile.addresses);
  return !named || !listed || !std::ranges::all_of(*named, [&](const client::Endpoint& node) {
    return std::ranges::any_of(*listed,
                               [&](const auto& each) { return each.host == node.host && each.port == node.port; });
  });
}

/// The variables that still apply beside --profile. Those of another cluster do not, so its login is never tried here.
ConnectionConfig beside_typed_profile(const ConnectionConfig& variables, const ConnectionConfig& profile,
                                      const ConnectionConfig& flags) {
  if (may_be_two_clusters(variables, profile)) return {};
  ConnectionConfig kept = variables;
  if (profile.addresses) kept.addresses.reset();
  if (profile.ca) kept.ca.reset();
  if (profile.user || profile.token_file) kept.user = kept.token_file = std::nullopt;
  const bool has_password = (profile.password || profile.password_file) && (!flags.user || flags.user == profile.user);
  const bool is_of_other_user = variables.user && !kept.user && !flags.user && variables.user != profile.user;
  if (has_password || is_of_other_user) kept.password.reset();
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
  const bool variables_disagree = !is_typed && !name.empty() && may_be_two_clusters(variables, *profile);
  if (variables_disagree && !flags.addresses) {
    return client::invalid_request(
        fmt::format("WALRUS_ADDR is {}, but the profile {} of WALRUS_PROFILE has {}: unset one of the variables, or "
                    "choose with --profile or --addr",
                    *variables.addresses, name, *profile->addresses));
  }
  if (is_typed && !profile->addresses && !flags.addresses && variables.addresses) {
    print_error(fmt::format("the profile {} has no addr, so WALRUS_ADDR applies: {}", name, *variables.addresses));
  }
  const bool is_chosen = is_typed || (variables_disagree && !may_be_two_clusters(flags, *profile));
  const ConnectionConfig kept = is_chosen ? beside_typed_profile(variables, *profile, flags) : variables;
  std::vector<const char*> overridden;
  for (const auto& [variable, member] : kConnectionVariables) {
    if (flags.*member) continue;
    flags.*member = kept.*member;
    if (variables.*member != kept.*member && variables.*member != (*profile).*member) overridden.push_back(variable);
  }
  if (!overridden.empty()) print_error(fmt::format("the profile {} overrides {}", name, fmt::join(overridden, ", ")));
  complete(flags, *profile);
  return flags;
}

}  // namespace walrus::cli
