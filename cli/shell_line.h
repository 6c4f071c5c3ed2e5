// Turns a line of the interactive shell into a request. Pure.
//
// Unlike the protocol, the shell accepts verbs in any case and any number of blanks before, between and after words. A
// time in FETCH and SEEK is written as in the commands (place.h). The payload of PUT and APPEND is the rest of the
// line. If its first and last byte are the same quote, single or double, the payload is what is between them, byte for
// byte.
#pragma once

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace walrus::cli {

struct ShellLine {
  enum class Kind : std::uint8_t { kEmpty, kRequest, kCommand, kHelp, kExit };
  Kind kind = Kind::kEmpty;
  std::string request{};              ///< kRequest: the text of the frame. The server refuses unknown verbs
  std::chrono::milliseconds wait{0};  ///< kRequest: how long it asks the server to wait
  std::string topic{};                ///< kRequest: the word after the verb, for completion; empty for METRICS
  std::string mistake{};              ///< kRequest: why it is not sent; empty when it is
  std::vector<std::string> words{};   ///< kCommand: one of walrus-cli, such as "topic list"
};

ShellLine parse_shell_line(std::string_view line);
/// The request of a ShellLine is of a kind that can delete records, and that PREVIEW takes.
bool may_delete_records(std::string_view request);
/// The line must not go into the history.
bool has_secret(std::string_view line);

/// What the tab key does: `insert` is added at the cursor; when that is empty, `choices` are shown.
struct Completion {
  std::string insert{};
  std::vector<std::string> choices{};
};
/// `before_cursor` is the line up to the cursor, `topics` the known topics, `groups` the groups of the line's topic.
Completion complete(std::string_view before_cursor, const std::set<std::string>& topics,
                    const std::set<std::string>& groups = {});
/// The topic whose groups complete() needs for this line; empty when it needs none.
std::string topic_of_groups(std::string_view before_cursor);

std::string_view shell_help();

}  // namespace walrus::cli
