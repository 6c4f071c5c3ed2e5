#include "cli/shell.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <cstdlib>
#include <poll.h>
#include <set>
#include <string>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "base/limits.h"
#include "cli/command_line.h"
#include "cli/console.h"
#include "cli/consumed_reply.h"
#include "cli/deletion_preview.h"
#include "cli/line_editor.h"
#include "cli/line_reader.h"
#include "cli/one_off.h"
#include "cli/shell_line.h"
#include "client/answer.h"

namespace walrus::cli {
namespace {

using Clock = std::chrono::steady_clock;
using Json = nlohmann::json;

constexpr std::size_t kMaxRememberedTopics = 1'000;
constexpr auto kNamesAge = std::chrono::seconds(2);

class Shell {
 public:
  Shell(client::Connection& connection, const client::Options& options)
      : connection_(connection), options_(options), raw_output_(::isatty(STDOUT_FILENO) == 0) {}

  /// False when the line ends the shell, or its reply cannot be written: later replies would be lost, too.
  bool run_line(std::string_view line) {
    const ShellLine parsed = parse_shell_line(line);
    switch (parsed.kind) {
      case ShellLine::Kind::kEmpty:
        return true;
      case ShellLine::Kind::kExit:
        return false;
      case ShellLine::Kind::kHelp:
        return goes_on_after(print_text(shell_help()));
      case ShellLine::Kind::kRequest:
        return ask(parsed);
      case ShellLine::Kind::kCommand: {
        const auto command = parse_command_line(parsed.words, options_);
        const int* const status = std::get_if<int>(&command);
        note(status != nullptr ? static_cast<ExitStatus>(*status) : run_command(std::get<CommandLine>(command)));
        return true;
      }
    }
    return true;
  }

  /// What the tab key does with this line. Names are refetched every few seconds; if that fails, the old ones stay.
  Completion complete_line(std::string_view line) {
    if (const auto now = Clock::now(); now - names_fetched_at_ > kNamesAge) {
      names_fetched_at_ = now;
      learn_topics();
      groups_topic_.clear();
    }
    const std::string topic = topic_of_groups(line);
    if (!topic.empty() && std::exchange(groups_topic_, topic) != topic) learn_groups();
    return complete(line, topics_, groups_);
  }
  ExitStatus first_failure() const { return first_failure_; }

 private:
  bool ask(const ShellLine& line) {
    if (!stdout_has_reader()) {
      note(ExitStatus::kReaderGone);
      return false;
    }
    if (!line.mistake.empty()) {
      print_error(line.mistake);
      note(ExitStatus::kUsage);
      return true;
    }
    const std::string request = with_fixed_end(connection_, line.request);
    if (const auto ended = may_delete_records(request) ? confirm_deletions(connection_, request, {}) : std::nullopt) {
      note(*ended);
      return true;
    }
    const auto reply = connection_.call(request, line.wait);
    if (!reply) {
      const auto kind = line.request.starts_with("PUT ")   ? RequestKind::kWrite
                        : line.request.starts_with("GET ") ? RequestKind::kRead
                                                           : RequestKind::kOther;
      note(report(reply.error(), kind, line.topic));
      return true;
    }
    const bool refused = reply->kind == client::Reply::Kind::kError;
    if (refused) note(exit_status_of(client::server_error(*reply)));
    if (!refused && !line.topic.empty() && topics_.size() < kMaxRememberedTopics) topics_.insert(line.topic);
    const std::string shown = raw_output_ ? std::string(reply->text) : printable_lines(reply->text);
    return goes_on_after(print_shell_reply(connection_, request, *reply, shown));
  }

  bool goes_on_after(ExitStatus shown) {
    note(shown);
    return shown == ExitStatus::kOk;
  }

  void learn_topics() {
    const auto page = json_of(connection_.call("TOPICS"));
    for (const auto& topic : page.is_object() ? page.value("topics", Json::array()) : Json::array()) {
      if (topics_.size() < kMaxRememberedTopics) topics_.insert(topic.value("topic", std::string()));
    }
  }

  void learn_groups() {
    groups_.clear();
    const auto list = json_of(connection_.call("CURSORS " + groups_topic_));
    for (const auto& group : list.is_array() ? list : Json::array()) {
      groups_.insert(group.value("group", std::string()));
    }
  }

  static Json json_of(const client::Result<client::Reply>& reply) {
    if (!reply || reply->kind != client::Reply::Kind::kPayload) return {};
    Json json = Json::parse(reply->payload, nullptr, false);
    return json.is_discarded() ? Json() : json;
  }

  void note(ExitStatus status) {
    if (first_failure_ == ExitStatus::kOk) first_failure_ = status;
  }

  client::Connection& connection_;
  const client::Options& options_;
  bool raw_output_;
  std::set<std::string> topics_;
  std::set<std::string> groups_;  // of groups_topic_
  std::string groups_topic_;
  Clock::time_point names_fetched_at_{};
  ExitStatus first_failure_ = ExitStatus::kOk;
};

std::filesystem::path history_file() {
  const char* home = std::getenv("HOME");
  if (home == nullptr || *home == '\0') return {};
  return std::filesystem::path(home) / ".walrus_history";
}

void run_on_terminal(Shell& shell) {
  LineEditor editor("🦭 > ", history_file(), [&](std::string_view line) { return shell.complete_line(line); });
  for (;;) {
    const auto line = editor.read_line();
    if (!line) {
      write_stdout("\n");
      return;
    }
    if (parse_shell_line(*line).kind != ShellLine::Kind::kEmpty && !has_secret(*line)) editor.remember(*line);
    if (!shell.run_line(*line)) return;
  }
}

/// Reads the lines of a pipe or a file.
ExitStatus run_lines(Shell& shell) {
  LineReader lines(STDIN_FILENO, limits::kMaxNegotiatedFrameBytes);
  const auto stop = [](std::string why) {
    return report({.kind = client::ErrorKind::kInvalidRequest, .text = std::move(why)}, RequestKind::kOther, {});
  };
  for (;;) {
    if (const auto line = lines.next()) {
      if (!shell.run_line(*line)) break;
      continue;
    }
    if (lines.too_long()) return stop(fmt::format("line {} is longer than any request", lines.line_number()));
    if (const std::string& error = lines.text().error(); !error.empty()) return stop("stdin is " + error);
    if (!lines.wants_input()) break;
    pollfd input{STDIN_FILENO, POLLIN, 0};
    ::poll(&input, 1, -1);
    if (const int error = lines.fill(); error != 0) {
      return stop("cannot read stdin: " + std::generic_category().message(error));
    }
  }
  return shell.first_failure();
}

}  // namespace

ExitStatus run_shell(client::Connection& connection, const client::Options& options) {
  Shell shell(connection, options);
  if (::isatty(STDIN_FILENO) == 1) {
    if (const auto connected = connection.connect(); !connected) {
      report(connected.error(), RequestKind::kOther, {});
    }
    run_on_terminal(shell);
    return ExitStatus::kOk;
  }
  return run_lines(shell);
}

}  // namespace walrus::cli
