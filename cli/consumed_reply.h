// Prints the reply to a single request that has moved a cursor: `get`, and GET or READ in the shell. It waits until the
// reader of stdout has taken the reply, and otherwise rewinds the cursor (rewind.h). Main thread.
//
// Failure: kReaderGone or kInterrupted if the records will come again; kRefused, with a message, if not.
#pragma once

#include <string>
#include <string_view>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

/// Prints `line`, which shows the record `value` that a GET has taken from the topic, and a newline.
ExitStatus print_got(client::Connection& connection, const std::string& topic, std::string_view value,
                     std::string_view line);
/// Prints `line`, which shows the reply to `request`, and a newline. Also for requests that move no cursor.
ExitStatus print_shell_reply(client::Connection& connection, std::string_view request, const client::Reply& reply,
                             std::string_view line);

}  // namespace walrus::cli
