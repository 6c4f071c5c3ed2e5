// walrus-cli consume: reads records through the shared cursor and writes each, and a newline, to stdout. The partitions
// of the topic, each with its own cursor, are read in turn.
//
// A read advances the cursor even if its reply is lost. So the command requests no more records at a time than the
// reader of stdout has kept up with, and sends the next request, or exits, only when that reader has taken them. The
// cursor is rewound to the records that were consumed but not read (rewind.h). Where that is impossible, their offsets
// are reported and the exit status is 1. After SIGINT or SIGTERM it still waits for the request in flight; a second
// signal ends the program at once.
//
// Without follow it ends at the end of the topic. With follow it polls again after 10 ms, then after twice as long, up
// to 200 ms, takes up new partitions, and reconnects when the connection breaks. Main thread.
#pragma once

#include "cli/exit_status.h"
#include "cli/reading.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

ExitStatus run_consume(client::Connection& connection, const ReadingOptions& options);

}  // namespace walrus::cli
