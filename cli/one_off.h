// The one-off commands: one request, its reply alone on stdout, everything else on stderr.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "cli/exit_status.h"
#include "cli/text_decoder.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

/// Covers a key, and the difference between the header of PUT and those of MPUT, APPEND and EXPECT.
inline constexpr std::size_t kExtraHeaderBytes = 256;

/// Sends a request and returns the payload of the reply, empty for a plain OK. ERR is an error. `wait` is how long the
/// request asks the server to wait.
client::Result<std::string> ask(client::Connection& connection, const std::string& request,
                                std::chrono::milliseconds wait = {});
/// The reply to DESCRIBE; "{}" when the server refuses to say, as for a topic that is not there.
client::Result<std::string> description_of(client::Connection& connection, const std::string& topic);
/// How many partitions the topic has; 1 when the server refuses to say, as for a topic that is not there.
client::Result<std::uint32_t> count_partitions(client::Connection& connection, const std::string& topic);
/// The offset of the first record from this position on, or the end. A position that is an offset stays as it is.
client::Result<std::uint64_t> offset_of_position(client::Connection& connection, const std::string& partition,
                                                 const std::string& position);
/// Writes the text to stdout, unchanged.
ExitStatus print_text(std::string_view text);
/// Writes the reply and a newline to stdout.
ExitStatus print_reply(std::string reply);
/// The record to write: the typed one, or all of stdin, read as text unless `binary` (text_decoder.h). kInvalidRequest
/// when it is too long or unreadable.
client::Result<std::string> record_to_write(const std::optional<std::string>& typed, bool binary, std::size_t limit);

/// The longest record that every command can send in a request of `max_frame_bytes`.
std::size_t longest_record(std::string_view topic, std::size_t max_frame_bytes);
/// Returns `options` with a larger frame, so that the longest record also fits a request whose header is longer than
/// PUT's.
client::Options with_extra_header_bytes(client::Options options);
/// The error for text that cannot be decoded.
client::Error unreadable(const TextDecoder& text);
/// "<what> is longer than the 65,530 bytes that …"
client::Error too_long(std::string_view what, std::size_t limit);

ExitStatus run_register(client::Connection& connection, const std::string& topic);
ExitStatus run_put(const client::Options& options, const std::string& topic, const std::optional<std::string>& payload,
                   bool binary);
ExitStatus run_get(client::Connection& connection, const std::string& topic);
ExitStatus run_state(client::Connection& connection, const std::string& topic);
ExitStatus run_metrics(client::Connection& connection);

}  // namespace walrus::cli
