#include "cli/console.h"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <poll.h>
#include <unistd.h>
#include <utility>

#include "base/standard_streams.h"
#include "base/text_encoding.h"
#include "cli/missing_acl.h"
#include "protocol/refusal_texts.h"

namespace walrus::cli {
namespace {

constexpr const char* kPortHint =
    "\nIf that happens each time, check that the address has the node's --client-port, not its Kafka port.";

constexpr const char* kTlsHint = "Add --tls, or --tls-ca FILE if this machine does not trust the nodes' certificates.";

bool colour_on_stderr() {
  const char* terminal = std::getenv("TERM");
  const char* no_colour = std::getenv("NO_COLOR");
  if (no_colour != nullptr && *no_colour != '\0') return false;
  return ::isatty(STDERR_FILENO) == 1 && terminal != nullptr && std::string_view(terminal) != "dumb";
}

/// Whether to retry a system call that has failed with errno. After EAGAIN it first waits for `event`.
bool should_retry_io(int descriptor, short event) {
  if (errno != EAGAIN) return errno == EINTR;
  pollfd waiting{descriptor, event, 0};
  ::poll(&waiting, 1, -1);
  return true;
}

void print_line(std::string_view line) {
  if (colour_on_stderr()) {
    print_stderr("\x1b[31m{}\x1b[0m\n", printable_lines(line));
  } else {
    print_stderr("{}\n", printable_lines(line));
  }
}

std::string advice_for(const client::Error& error, RequestKind kind, std::string_view topic) {
  if (error.text.ends_with("it is being deleted")) {
    return fmt::format("To cancel that: walrus-cli topic restore {}", topic.substr(0, topic.rfind('#')));
  }
  if (error.text.starts_with("topic not found")) {
    return kind == RequestKind::kOther ? "The topics that there are: walrus-cli topic list"
                                       : fmt::format("Create it with: walrus-cli topic create {}", topic);
  }
  if (error.text.ends_with(protocol::kOnlyTls)) return kTlsHint;
  if (std::string advice = missing_acl_advice(error.text); !advice.empty()) return advice;
  if (client::is_transient(error.text)) {
    if (topic.empty()) return "The cluster is not ready for this yet. Try again in a moment.";
    return "The cluster is not ready for this yet. Try again in a moment. If it stays so: walrus-cli status";
  }
  if (kind == RequestKind::kWrite && error.text.starts_with("outcome unknown")) {
    return fmt::format("Look before you repeat it: walrus-cli state {}", topic);
  }
  return {};
}

/// Some replies use the words of the text protocol or the API, which the user of a command has not typed.
std::string in_command_words(std::string text) {
  constexpr std::pair<std::string_view, std::string_view> kWords[] = {
      {", SEEK and FORGET work", ". group reset and group delete work"},
      {"choose a partition", "choose a partition with --partition"},
      {"LEASE gives its records", "its workers lease its records"},
      {"GET cannot name partition 0 alone: READ it with the group _shared",
       "get cannot name partition 0 alone: use consume --partition 0"}};
  for (const auto& [verbs, words] : kWords) {
    if (const std::size_t at = text.find(verbs); at != std::string::npos) text.replace(at, verbs.size(), words);
  }
  return text;
}

std::string unknown_outcome(RequestKind kind, std::string_view topic) {
  switch (kind) {
    case RequestKind::kWrite:
      return fmt::format("The record may or may not be stored. Look before you repeat it: walrus-cli state {}", topic);
    case RequestKind::kRead:
      return "A record may have been taken from the topic without reaching you.";
    case RequestKind::kOther:
      break;
  }
  return "The request may or may not have been carried out.";
}

/// The bytes of the first character; 0 if it is a control character, or not UTF-8.
std::size_t printable_length(std::string_view bytes) {
  const auto first = static_cast<unsigned char>(bytes.front());
  if (first < 0x80) return first >= 0x20 && first != 0x7f ? 1 : 0;
  const std::string_view character = bytes.substr(0, first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4);
  return is_utf8(character) && character >= "\u00a0" ? character.size() : 0;
}

std::string escaped_except(std::string_view bytes, std::string_view kept) {
  std::string shown;
  shown.reserve(bytes.size());
  while (!bytes.empty()) {
    const std::size_t length = kept.contains(bytes.front()) ? 1 : printable_length(bytes);
    shown += bytes.substr(0, length);
    if (length == 0) shown += fmt::format("\\x{:02x}", static_cast<unsigned char>(bytes.front()));
    bytes.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return shown;
}

}  // namespace

void print_error(std::string_view message) { print_line(fmt::format("walrus-cli: {}", message)); }

std::string explain(const client::Error& error, RequestKind kind, std::string_view topic) {
  const bool from_server = error.kind == client::ErrorKind::kServer || error.text.starts_with("outcome unknown");
  if (from_server) {
    const std::string advice = advice_for(error, kind, topic);
    return "ERR " + printable(in_command_words(error.text)) + (advice.empty() ? "" : "\n" + advice);
  }
  std::string text = "walrus-cli: " + printable(error.text) + ".";
  switch (error.kind) {
    case client::ErrorKind::kCannotConnect:
      if (error.text.contains("wrong port")) return text;
      return text +
             " Is walrusd running there, with this as its client port? Without --client-port that is 8080: give "
             "--addr 127.0.0.1:8080. In a clone of the source, ./dev run starts a cluster.";
    case client::ErrorKind::kNotSent:
      return text + " Nothing was carried out; try again.";
    case client::ErrorKind::kOutcomeUnknown:
      // An older node's Kafka port closes the connection without a reply.
      return text + "\n" + unknown_outcome(kind, topic) +
             (error.text.contains("closed") || error.text.contains("reset") ? kPortHint : "");
    case client::ErrorKind::kProtocol:
      return text + " Is this the client port of a Walrus node?";
    case client::ErrorKind::kDenied:
      return text + " Nothing was carried out." +
             (error.text.ends_with(protocol::kOnlyTls) ? std::string("\n") + kTlsHint : "");
    case client::ErrorKind::kInvalidRequest:
    case client::ErrorKind::kServer:
    case client::ErrorKind::kOverloaded:
    case client::ErrorKind::kClosed:
    case client::ErrorKind::kFenced:
      break;
  }
  return text;
}

ExitStatus exit_status_of(const client::Error& error) {
  if (error.text.starts_with("wrong port")) return ExitStatus::kUnreachable;
  switch (error.kind) {
    case client::ErrorKind::kInvalidRequest:
      return ExitStatus::kUsage;
    case client::ErrorKind::kCannotConnect:
    case client::ErrorKind::kNotSent:
    case client::ErrorKind::kProtocol:
      return ExitStatus::kUnreachable;
    case client::ErrorKind::kOutcomeUnknown:
      return ExitStatus::kOutcomeUnknown;
    case client::ErrorKind::kServer:
    case client::ErrorKind::kDenied:
    case client::ErrorKind::kOverloaded:
    case client::ErrorKind::kClosed:
    case client::ErrorKind::kFenced:
      break;
  }
  return ExitStatus::kRefused;
}

ExitStatus report(const client::Error& error, RequestKind kind, std::string_view topic) {
  print_line(explain(error, kind, topic));
  return exit_status_of(error);
}

ExitStatus report(ExitStatus status, std::string_view message) {
  print_error(message);
  return status;
}

bool write_stdout(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (written < 0 && !should_retry_stdout()) return false;
    bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(written, 0)));
  }
  return true;
}

bool stdout_has_reader() {
  pollfd output{STDOUT_FILENO, 0, 0};
  return ::poll(&output, 1, 0) <= 0;
}

bool should_retry_stdout() { return should_retry_io(STDOUT_FILENO, POLLOUT); }
bool should_retry_stdin() { return should_retry_io(STDIN_FILENO, POLLIN); }

std::string printable(std::string_view bytes) { return escaped_except(bytes, ""); }
std::string printable_lines(std::string_view bytes) { return escaped_except(bytes, "\n\t"); }

}  // namespace walrus::cli
