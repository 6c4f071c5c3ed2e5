// walrus-cli client list|close: the connections of clients, and how much each writes and reads just now. Main thread.
#pragma once

#include <cstdint>
#include <string>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct ClientOptions {
  bool closes = false;
  std::string topic{};   ///< list: only the clients that have used it lately
  std::string search{};  ///< list: in the address, user or client id
  std::uint32_t max = 50;
  std::string connection{};  ///< close: "<node>/<id>"
  bool json = false;
};

ExitStatus run_client(client::Connection& connection, const ClientOptions& options);

}  // namespace walrus::cli
