// walrus-cli user: who may log in to the cluster. Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct UserCommandOptions {
  enum class Action : std::uint8_t { kList, kAdd, kPassword, kRate, kDelete };
  Action action = Action::kList;
  std::string user{};
  bool administrator = false;           ///< add
  std::optional<std::uint64_t> rate{};  ///< add, rate: bytes per second on each node
  bool json = false;
};
ExitStatus run_user(client::Connection& connection, const UserCommandOptions& options);

/// Says on stderr which of the names no user has. Only a hint, since the users of certificates and tokens are in no
/// list.
void note_unknown_users(client::Connection& connection, std::set<std::string> names);

}  // namespace walrus::cli
