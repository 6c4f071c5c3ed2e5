// Asks at a terminal before a change, and names the cluster. Main thread.
#pragma once

#include <string>
#include <string_view>

#include "walrus/client/connection.h"

namespace walrus::cli {

/// Whether somebody can be asked. Scripts are not.
bool is_interactive();
/// "the cluster prod at 10.0.0.1:9091"
std::string cluster_title(client::Connection& connection);
/// Asks "<action> in the cluster …? [y/N]".
bool agrees_to(client::Connection& connection, std::string_view action);

}  // namespace walrus::cli
