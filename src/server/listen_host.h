// Chooses the address on which a node listens when its host setting is a name. On Debian and Ubuntu a machine's own
// name has the address 127.0.1.1 (/etc/hosts), which other machines cannot reach: then the node listens on all
// addresses, and tells others the name. Any other name with a loopback address is used as it is, with a warning.
//
// Blocks while names are looked up. Main thread only.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "server/config.h"

namespace walrus::server {

struct NameLookup {
  /// The addresses of a name, in the order of use; none when it is not known.
  std::function<std::vector<std::string>(const std::string& name)> addresses;
  std::string own_name;  ///< of this machine
};
NameLookup system_names();

/// Decides from the text alone, without a lookup.
bool is_loopback(const std::string& host);

/// Sets the hosts of `config` to listen on, and adds warnings to it.
void resolve_listen_hosts(Config& config, const NameLookup& names);

}  // namespace walrus::server
