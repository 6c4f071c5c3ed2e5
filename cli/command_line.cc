#include "cli/command_line.h"

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "base/version.h"
#include "cli/completion.h"
#include "cli/connection_flags.h"
#include "cli/console.h"
#include "cli/flag_helpers.h"
#include "cli/typed_words.h"
#include "cli/usage.h"
#include "client/answer.h"
#include "protocol/name_word.h"

namespace walrus::cli {
namespace {

constexpr std::string_view kDescription =
    "Talks to a Walrus cluster; any node will do. Without a command it opens a shell. walrus-cli help COMMAND says "
    "more.";
constexpr std::string_view kFooter =
    "Exit status: 0 done, 1 the server replied ERR or part of the work was not done, 2 usage,\n"
    "3 not reachable (nothing was executed), 7 the outcome is unknown, 130 interrupted,\n"
    "141 the program that reads stdout went away.";

/// Removes the mark (typed_words.h) from each value before it is checked and stored; apply() does so for lists.
void unmark_values(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    if (!option->get_allow_extra_args()) option->transform(as_typed);
  }
  for (CLI::App* command : app.get_subcommands({})) unmark_values(*command);
}

/// The values as CLI11 stores them, before apply() interprets them.
struct Arguments {
  ConnectionFlags connection;
  std::vector<std::string> words;
};

void add_topic(CLI::App& command, CommandLine& line) { add_word(&command, "topic", line.topic, "the topic"); }

void add_payload(CLI::App& command, CommandLine& line, Arguments& arguments) {
  command
      .add_option("payload", arguments.words,
                  "the record; several words are joined by one blank; - reads all of stdin; -- before a payload that "
                  "begins with a dash")
      ->required();
  command.add_flag("--binary", line.write.binary, kBinaryHelp);
}

void add_write_commands(CLI::App& app, CommandLine& line, Arguments& arguments) {
  const auto add = [&](const char* verb, const char* name, const char* description) {
    auto* sub = app.add_subcommand(name, description);
    sub->callback([&line, verb] {
      line.command = Command::kWrite;
      line.write.verb = verb;
    });
    add_topic(*sub, line);
    return sub;
  };
  add_payload(*add("APPEND", "append", "append one record and print its offset"), line, arguments);
  auto* expect = add("EXPECT", "expect", "append one record if the topic ends at the given offset; print its offset");
  expect->add_option("offset", line.write.number, "the offset at which the topic must end")->required();
  add_payload(*expect, line, arguments);
  auto* fence = add("FENCE", "fence", "refuse writes with a lower token from now on; print the topic's end");
  fence->add_option("token", line.write.number, "the fencing token, a number that only increases")->required();
}

void add_one_off_commands(CLI::App& app, CommandLine& line, Arguments& arguments) {
  const auto add = [&](Command command, const char* name, const char* description) {
    return add_command(app, line.command, command, name, description);
  };
  add(Command::kShell, "repl", "the shell (as without a command)");
  add_topic(*add(Command::kRegister, "register", "create a topic, unless it exists"), line);
  auto* put = add(Command::kPut, "put", "append one record");
  add_topic(*put, line);
  add_payload(*put, line, arguments);
  add_topic(*add(Command::kGet, "get", "print the next record, or EMPTY; moves the cursor that all readers share"),
            line);
  add_topic(*add(Command::kState, "state", "print a topic's segments, counts and cursor as JSON"), line);
  add(Command::kMetrics, "metrics", "print the Raft state of the node as JSON");
}

/// Refuses names that the server would read as other words of a request.
client::Result<void> check_names(const CommandLine& line) {
  for (const std::string* topic :
       {&line.topic, &line.topics.topic, &line.topics.new_name, &line.groups.topic, &line.redrive.to}) {
    if (topic->empty()) continue;
    if (auto valid = client::check_topic(*topic); !valid) return valid;
  }
  for (const std::string* group : {&line.reading.group, &line.groups.group}) {
    if (group->empty() || protocol::can_be_named(*group)) continue;
    return client::invalid_request("invalid group name: it has 1 to 1,024 bytes of UTF-8");
  }
  return {};
}

client::Result<void> apply(Arguments& arguments, CommandLine& line) {
  if (auto valid = check_names(line); !valid) return valid;
  const bool from_stdin = arguments.words == std::vector<std::string>{"-"};
  for (std::vector<std::string>* list :
       {&line.acls.resource, &arguments.words, &line.topics.options, &line.quotas.words}) {
    std::ranges::transform(*list, list->begin(), as_typed);
  }
  if (!from_stdin) line.payload = fmt::format("{}", fmt::join(arguments.words, " "));
  line.topics.preview.json = line.topics.json;
  const bool is_json = line.reading.lines.format != LineOptions::Format::kText;
  line.connection.nulls = line.reading.lines.nulls || line.produce.nulls || is_json;
  line.connection.null_headers = is_json;
  return {};
}

void add_all_commands(CLI::App& app, CommandLine& line, Arguments& arguments) {
  add_topic_commands(app, line);
  add_record_commands(app, line);
  add_group_commands(app, line);
  add_access_commands(app, line);
  add_cluster_commands(app, line);
  add_backup_commands(app, line);
  add_mirror_commands(*add_family(app, line, Command::kMirror, "mirror", "copy from another cluster"), line.mirrors);
  add_offline_commands(app, line);
  add_one_off_commands(app, line, arguments);
  add_write_commands(app, line, arguments);
}

/// `shared` is the connection of the shell; null: the flags choose one.
std::variant<CommandLine, int> parse_words(std::span<const char* const> typed, const client::Options* shared) {
  CommandLine line;
  Arguments arguments;
  CLI::App app{std::string(kDescription), "walrus-cli"};
  app.formatter(help_formatter());
  app.footer(std::string(kFooter));
  app.require_subcommand(0, 1);
  app.fallthrough();
  app.ignore_case();
  if (shared == nullptr) add_connection_flags(app, arguments.connection);
  app.set_version_flag("--version", "walrus-cli " + software_version());
  add_all_commands(app, line, arguments);
  std::string completion;
  app.add_subcommand("completion", "print the completion script for bash or zsh, or the manual page")
      ->add_option("for", completion, "bash, zsh or man")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "man"}));
  unmark_values(app);
  try {
    parse_naming_hidden_options(app, with_help_as_flag(app, marked_words(typed)));
  } catch (const CLI::ParseError& error) {
    return error.get_exit_code() == 0 ? app.exit(error) : value_of(report(ExitStatus::kUsage, usage_error(app, error)));
  }
  if (!completion.empty()) {
    const std::string text = completion == "man"   ? manual_page(app)
                             : completion == "zsh" ? zsh_completion(app)
                                                   : bash_completion(app);
    return value_of(write_stdout(text) ? ExitStatus::kOk : ExitStatus::kRefused);
  }
  const bool is_offline = line.command == Command::kInspect || line.command == Command::kExport ||
                          line.command == Command::kProfile ||
                          (line.command == Command::kBucket && !line.bucket.bucket.location.empty());
  if (shared != nullptr) line.connection = *shared;
  auto applied = shared != nullptr || is_offline ? client::Result<void>()
                                                 : apply_connection_flags(arguments.connection, line.connection);
  if (applied) applied = apply(arguments, line);
  if (!applied) return value_of(report(ExitStatus::kUsage, applied.error().text));
  if (shared == nullptr && app.count("--timeout") > 0) line.produce.outage_timeout = line.connection.reply_timeout;
  return line;
}

}  // namespace

std::variant<CommandLine, int> parse_command_line(int argc, const char* const* argv) {
  return parse_words(std::span(argv, static_cast<std::size_t>(argc)).subspan(1), nullptr);
}

std::variant<CommandLine, int> parse_command_line(const std::vector<std::string>& words,
                                                  const client::Options& connection) {
  std::vector<const char*> pointers(words.size());
  std::ranges::transform(words, pointers.begin(), &std::string::c_str);
  return parse_words(pointers, &connection);
}

}  // namespace walrus::cli
