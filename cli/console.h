// Output on stderr and stdout. An error says what happened, where, and what to do. Colour only on a terminal, and not
// with NO_COLOR or TERM=dumb. Main thread.
#pragma once

#include <string>
#include <string_view>

#include "cli/exit_status.h"
#include "walrus/client/result.h"

namespace walrus::cli {

/// "walrus-cli: <message>" on stderr.
void print_error(std::string_view message);

/// The kind of a failed request, for the advice at the end of its error.
enum class RequestKind { kWrite, kRead, kOther };

/// The error as one or two lines for stderr. An ERR of the server comes first, on its own line.
std::string explain(const client::Error& error, RequestKind kind, std::string_view topic);
ExitStatus exit_status_of(const client::Error& error);

/// Prints explain() and returns the exit status.
ExitStatus report(const client::Error& error, RequestKind kind, std::string_view topic);
/// Prints the message as print_error() does, and returns `status`.
ExitStatus report(ExitStatus status, std::string_view message);

/// Writes all of `bytes` to stdout, bypassing stdio. False when it cannot be written (a closed pipe, a full disk):
/// errno says why.
bool write_stdout(std::string_view bytes);

/// False once nothing reads stdout any more: records consumed from a topic now would be lost.
bool stdout_has_reader();

/// Whether a failed write to stdout (errno) should be tried again. Waits while a non-blocking stdout is full.
bool should_retry_stdout();

/// Whether a failed read from stdin should be tried again. Waits while a non-blocking stdin is empty.
bool should_retry_stdin();

/// `bytes` with control characters and all that is not UTF-8 as \xNN, so that a name can neither control the terminal
/// nor begin a line or a column.
std::string printable(std::string_view bytes);
/// Keeps newlines and tabs: for records, and for text whose names have gone through printable().
std::string printable_lines(std::string_view bytes);

}  // namespace walrus::cli
