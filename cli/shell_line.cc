#include "cli/shell_line.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>

#include "base/text_encoding.h"
#include "cli/place.h"

namespace walrus::cli {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";
constexpr std::array<std::string_view, 50> kVerbs = {
    "REGISTER", "PUT",    "GET",      "STATE",        "METRICS", "APPEND",  "EXPECT",     "FETCH",   "READ",
    "COMMIT",   "SEEK",   "CURSORS",  "FORGET",       "QUEUE",   "LEASE",   "ACK",        "NACK",    "EXTEND",
    "TOPICS",   "NODES",  "DESCRIBE", "ALTER",        "TRIM",    "DELETE",  "DRAIN",      "MPUT",    "FENCE",
    "PRODUCER", "HELLO",  "RECOVER",  "REMOVE",       "AUTH",    "USERS",   "SETUSER",    "DELUSER", "RIGHTS",
    "GRANT",    "REVOKE", "STATS",    "TRANSACTIONS", "ABORT",   "RESTORE", "CHECKPOINT", "MIRRORS", "MIRROR",
    "SCRUB",    "CREATE", "SETTINGS", "DEFAULTS",     "PREVIEW"};
/// Verbs whose lines contain passwords.
constexpr std::array<std::string_view, 2> kSecretVerbs = {"AUTH", "SETUSER"};
constexpr std::array<std::string_view, 9> kGroupVerbs = {"READ",  "COMMIT", "SEEK", "FORGET", "QUEUE",
                                                         "LEASE", "ACK",    "NACK", "EXTEND"};
constexpr std::array<std::string_view, 23> kVerbsWithoutTopic = {
    "METRICS", "NODES",      "TOPICS",  "DRAIN",  "PRODUCER", "HELLO",    "REMOVE", "AUTH",
    "USERS",   "SETUSER",    "DELUSER", "RIGHTS", "GRANT",    "REVOKE",   "STATS",  "TRANSACTIONS",
    "ABORT",   "CHECKPOINT", "MIRRORS", "MIRROR", "SCRUB",    "DEFAULTS", "PREVIEW"};

template <std::size_t size>
bool is_one_of(std::string_view verb, const std::array<std::string_view, size>& verbs) {
  return std::ranges::find(verbs, verb) != verbs.end();
}
/// The commands of walrus-cli that are no verbs, and read no records from stdin.
constexpr std::array<std::string_view, 12> kShellCommands = {"topic", "group",     "client",      "quota",
                                                             "acl",   "node",      "tail",        "status",
                                                             "check", "log-level", "transaction", "redrive"};
constexpr std::array<std::string_view, 4> kShellWords = {"help", "exit", "quit", "q"};

std::string_view trimmed(std::string_view text) {
  const auto first = text.find_first_not_of(kBlanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kBlanks) - first + 1);
}

std::string_view trimmed_front(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}

/// Removes the first word and the blanks after it from `text`, and returns the word.
std::string_view take_word(std::string_view& text) {
  const auto end = std::min(text.find_first_of(kBlanks), text.size());
  const std::string_view word = text.substr(0, end);
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks, end), text.size()));
  return word;
}

std::string_view without_quotes(std::string_view text) {
  const bool quoted = text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\'');
  return quoted ? text.substr(1, text.size() - 2) : text;
}

/// A word in quotes may have blanks.
std::vector<std::string> words_of_command(std::string_view line) {
  std::vector<std::string> words;
  while (!line.empty()) {
    const std::size_t end =
        line.front() == '"' || line.front() == '\'' ? line.find(line.front(), 1) : std::string_view::npos;
    words.emplace_back(end == std::string_view::npos ? take_word(line) : line.substr(1, end - 1));
    if (end != std::string_view::npos) line = trimmed_front(line.substr(end + 1));
  }
  return words;
}

/// The value of an option wait=; 0 when there is none, or an invalid one.
std::chrono::milliseconds wait_in(std::string_view request) {
  constexpr std::string_view kOption = " wait=";
  const auto at = request.find(kOption);
  std::uint32_t milliseconds = 0;
  if (at != std::string_view::npos) {
    std::from_chars(request.data() + at + kOption.size(), request.data() + request.size(), milliseconds);
  }
  return std::chrono::milliseconds(milliseconds);
}

/// Adds the rest of a line without a payload to the request. Translates the position in FETCH <topic> <position> and
/// SEEK <topic> <group> <position> to the form of the protocol.
void append_words(std::string_view verb, std::string_view rest, ShellLine& to) {
  const int words_before_position = verb == "FETCH" ? 1 : verb == "SEEK" ? 2 : 0;
  for (int i = 0; i < words_before_position && !rest.empty(); ++i) to.request.append(" ").append(take_word(rest));
  if (words_before_position > 0 && !rest.empty()) {
    const std::string_view word = take_word(rest);
    const auto position = parse_position(word);
    if (!position) to.mistake = position.error().text;
    to.request.append(" ").append(position ? *position : word);
  }
  if (!rest.empty()) to.request.append(" ").append(rest);
}

/// The longest prefix that all of `words` share.
std::string common_prefix(const std::vector<std::string>& words) {
  std::string prefix = words.front();
  for (const std::string& word : words) {
    const auto [end, other] = std::ranges::mismatch(prefix, word);
    prefix.erase(end, prefix.end());
  }
  return prefix;
}

/// `typed` is the beginning of a word that may become one of `words`.
Completion choose(std::string_view typed, std::vector<std::string> words) {
  if (words.empty()) return {};
  const std::string prefix = common_prefix(words);
  std::string insert = prefix.substr(std::min(typed.size(), prefix.size()));
  if (words.size() == 1) return {.insert = insert + " ", .choices = {}};
  if (!insert.empty()) return {.insert = std::move(insert), .choices = {}};
  return {.insert = {}, .choices = std::move(words)};
}

}  // namespace

ShellLine parse_shell_line(std::string_view line) {
  std::string_view rest = trimmed(line);
  if (rest.empty()) return {};
  const std::string_view word = take_word(rest);
  const std::string verb = upper_case(word);
  if (rest.empty()) {
    if (verb == "EXIT" || verb == "QUIT" || verb == "Q") return {.kind = ShellLine::Kind::kExit};
    if (verb == "HELP" || verb == "?") return {.kind = ShellLine::Kind::kHelp};
  }
  if (is_one_of(lower_case(word), kShellCommands)) {
    return {.kind = ShellLine::Kind::kCommand, .words = words_of_command(trimmed(line))};
  }
  const bool known = is_one_of(verb, kVerbs);
  if (is_one_of(verb, kSecretVerbs)) {
    return {.kind = ShellLine::Kind::kRequest,
            .mistake = verb == "AUTH" ? "to log in, start walrus-cli with --user: it asks for the password"
                                      : "use walrus-cli user, which asks for the password"};
  }
  ShellLine result{.kind = ShellLine::Kind::kRequest, .request = known ? verb : std::string(word)};
  if (rest.empty()) return result;
  if (verb != "PUT" && verb != "APPEND" && verb != "EXPECT") {
    if (known && !is_one_of(verb, kVerbsWithoutTopic)) result.topic = rest.substr(0, rest.find_first_of(kBlanks));
    append_words(verb, rest, result);
    result.wait = wait_in(result.request);
    return result;
  }
  result.topic = take_word(rest);
  result.request.append(" ").append(result.topic);
  if (verb == "EXPECT" && !rest.empty()) result.request.append(" ").append(take_word(rest));
  if (!rest.empty()) result.request.append(" ").append(without_quotes(rest));
  return result;
}

bool may_delete_records(std::string_view request) {
  constexpr std::array<std::string_view, 4> kDeletingVerbs = {"ALTER", "DEFAULTS", "TRIM", "DELETE"};
  const std::string_view verb = take_word(request);
  if (verb == "MIRROR") return upper_case(take_word(request)) == "PROMOTE";
  return is_one_of(verb, kDeletingVerbs) && !request.empty();
}

bool has_secret(std::string_view line) {
  std::string_view rest = trimmed(line);
  return is_one_of(upper_case(take_word(rest)), kSecretVerbs);
}

std::string topic_of_groups(std::string_view before_cursor) {
  std::string_view rest = trimmed_front(before_cursor);
  if (!is_one_of(upper_case(take_word(rest)), kGroupVerbs)) return {};
  if (rest.find_first_of(kBlanks) == std::string_view::npos) return {};
  return std::string(take_word(rest));
}

Completion complete(std::string_view before_cursor, const std::set<std::string>& topics,
                    const std::set<std::string>& groups) {
  std::string_view rest = trimmed_front(before_cursor);
  std::vector<std::string> words;
  if (rest.find_first_of(kBlanks) == std::string_view::npos) {
    const std::string typed = upper_case(rest);
    const bool small = !rest.empty() && rest.back() >= 'a' && rest.back() <= 'z';
    for (const std::string_view verb : kVerbs) {
      if (verb.starts_with(typed)) words.push_back(small ? lower_case(verb) : std::string(verb));
    }
    for (const std::string_view word : kShellWords) {
      if (!rest.empty() && upper_case(word).starts_with(typed) && word != "q") words.emplace_back(word);
    }
    return choose(rest, std::move(words));
  }
  const std::string verb = upper_case(take_word(rest));
  if (!is_one_of(verb, kVerbs) || is_one_of(verb, kVerbsWithoutTopic)) return {};
  const bool in_group = is_one_of(verb, kGroupVerbs) && rest.find_first_of(kBlanks) != std::string_view::npos;
  if (in_group) take_word(rest);
  if (rest.find_first_of(kBlanks) != std::string_view::npos) return {};
  for (const std::string& name : in_group ? groups : topics) {
    if (name.starts_with(rest)) words.push_back(name);
  }
  return choose(rest, std::move(words));
}

std::string_view shell_help() {
  return R"(REGISTER <topic>         create a topic; OK also when it exists
PUT <topic> <payload>    append a record; one pair of quotes round the payload is not stored
APPEND <topic> <payload> the same, and its offset
GET <topic>              the next record, or EMPTY; moves the cursor that all readers share
STATE <topic>            segments, leaders, counts and the cursor, as JSON
METRICS                  the node's Raft state, as JSON
STATS                    the cluster's health, rates and lags, as JSON
SCRUB                    has this node check all its files
topic, group, tail, …    these commands of walrus-cli work here, too; each takes --help
help, exit (or quit, q, Ctrl-C, Ctrl-D)
)";
}

}  // namespace walrus::cli
