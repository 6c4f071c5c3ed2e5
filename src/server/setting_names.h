// Finds settings by their names in any spelling, and suggests one for a misspelt name. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "server/setting.h"

namespace walrus::server {

/// The setting that a name in a file stands for: client-port, client_port, Client-Port and WALRUS_CLIENT_PORT are the
/// same. Null when there is none.
const Setting* find_setting(std::string_view written);

/// "; did you mean client-port?", or nothing when no setting has a similar name.
std::string suggest_setting(std::string_view written);

/// kInvalidArgument if one of `names` begins with WALRUS_, but is known neither to walrusd nor to another program of
/// the project, and is no service link of Kubernetes.
Status check_variables(const std::vector<std::string>& names);

/// Whether a node is less secure without the setting of this variable.
bool protects_node(std::string_view variable);

}  // namespace walrus::server
