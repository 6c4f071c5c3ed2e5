// walrus-cli acl: what users may do. A removal says on stderr which ACLs it has removed, and which remaining ones allow
// the same. Main thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct AclCommandOptions {
  enum class Action : std::uint8_t { kList, kAdd, kRemove };
  Action action = Action::kList;
  std::string user{};
  std::string operations{};             ///< "read,write"
  std::vector<std::string> resource{};  ///< "topic" and its name
  std::string host{};
  bool deny = false;
  bool future_user = false;  ///< add: a DENY may name somebody who cannot log in yet
  bool if_exists = false;    ///< remove: it is no failure if nothing matches
  bool json = false;
};
ExitStatus run_acl(client::Connection& connection, const AclCommandOptions& options);

}  // namespace walrus::cli
