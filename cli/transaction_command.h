// walrus-cli transaction list|abort. Main thread.
#pragma once

#include <string>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct TransactionOptions {
  std::string abort{};  ///< a transactional id; empty: list
  bool json = false;
};

ExitStatus run_transaction(client::Connection& connection, const TransactionOptions& options);

}  // namespace walrus::cli
