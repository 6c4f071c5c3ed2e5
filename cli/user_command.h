// walrus-cli user and walrus-cli acl: who may use the cluster, and for what. Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct UserCommandOptions {
  enum class Action : std::uint8_t { kList, kAdd, kPassword, kRate, kDelete };
  Action action = Action::kList;
  std::string user{};
  bool administrator = false;           ///< add
  std::optional<std::uint64_t> rate{};  ///< add, rate: bytes per second on each node
  bool json = false;                    ///< list: as the server sent it
};
ExitStatus run_user(client::Connection& connection, const UserCommandOptions& options);

struct AclCommandOptions {
  enum class Action : std::uint8_t { kList, kAdd, kRemove };
  Action action = Action::kList;
  std::string user{};
  std::string operations{};             ///< "read,write"
  std::vector<std::string> resource{};  ///< "topic" and its name
  std::string host{};
  bool deny = false;
  bool json = false;
};
ExitStatus run_acl(client::Connection& connection, const AclCommandOptions& options);

}  // namespace walrus::cli
