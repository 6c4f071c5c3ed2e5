#include "cli/command_line.h"

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <span>

#include "base/limits.h"
#include "base/version.h"
#include "cli/completion.h"
#include "cli/connection_flags.h"
#include "cli/console.h"
#include "cli/flag_helpers.h"
#include "cli/place.h"
#include "cli/typed_words.h"
#include "client/answer.h"
#include "protocol/name_word.h"

namespace walrus::cli {
namespace {

constexpr std::string_view kDescription =
    "Talks to a Walrus cluster; any node will do. Without a command it opens a shell.";
constexpr std::string_view kFooter =
    "Exit status: 0 done, 1 the server replied ERR or part of the work was not done, 2 usage,\n"
    "3 not reachable (nothing was executed), 7 the outcome is unknown, 130 interrupted,\n"
    "141 the program that reads stdout went away.";

/// A range from 1 for unsigned options. It also rejects "-1", which wraps to a number above the range.
CLI::Range from_one() { return {std::uint64_t{1}, std::uint64_t{INT64_MAX}}; }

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
  std::string position;
  bool no_register = false;
  bool binary = false;
  std::uint64_t max = 0;
  bool json = false;
  bool quiet = false;
  bool nulls = false;
};

void add_topic(CLI::App& command, CommandLine& line) { add_word(&command, "topic", line.topic, "the topic"); }

void add_summary_flags(CLI::App& command, Arguments& arguments) {
  auto* json = command.add_flag("--json", arguments.json, "the summary on stderr as one line of JSON");
  command.add_flag("--quiet,-q", arguments.quiet, "no summary, no progress")->excludes(json);
}

constexpr const char* kBinaryHelp =
    "stdin is stored byte for byte; by default a byte-order mark is removed, and UTF-16 is converted to UTF-8";
constexpr const char* kNullsHelp = "write NULL for a null value, not an empty line";

void add_payload(CLI::App& command, Arguments& arguments) {
  command
      .add_option("payload", arguments.words,
                  "the record; several words are joined by one blank; - reads all of stdin; -- before a payload that "
                  "begins with a dash")
      ->required();
  command.add_flag("--binary", arguments.binary, kBinaryHelp);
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
  add_payload(*add("APPEND", "append", "append one record and print its offset"), arguments);
  auto* expect = add("EXPECT", "expect", "append one record if the topic ends at the given offset; print its offset");
  expect->add_option("offset", line.write.number, "the offset at which the topic must end")->required();
  add_payload(*expect, arguments);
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
  add_payload(*put, arguments);
  add_topic(*add(Command::kGet, "get", "print the next record, or EMPTY; moves the cursor that all readers share"),
            line);
  add_topic(*add(Command::kState, "state", "print a topic's segments, counts and cursor as JSON"), line);
  add(Command::kMetrics, "metrics", "print the Raft state of the node as JSON");
  auto* status = add(Command::kStatus, "status", "check the health of the cluster; exit with 1 if it has a problem");
  add_json_flag(status, line.status.json);
  status->add_option("--wait", line.status.wait_seconds, "seconds to wait until the cluster is healthy")
      ->check(CLI::Range(0, 86400));
  add(Command::kScrub, "scrub", "have every node check all its files now")
      ->add_flag("--wait", line.scrub.wait, "wait until all have finished; exit with 1 if one finds damage");
  auto* top = add(Command::kTop, "top", "show health, rates, nodes, busy topics and lagging groups live; q quits");
  top->add_flag("--once", line.top.once, "print one frame, as when stdout is not a terminal");
  top->add_flag("--json", line.top.json, "one frame as one line of JSON");
}

void add_stream_commands(CLI::App& app, CommandLine& line, Arguments& arguments) {
  auto* produce =
      add_command(app, line.command, Command::kProduce, "produce", "append every line of stdin as a record");
  add_topic(*produce, line);
  produce->add_flag("--no-register", arguments.no_register, "do not create the topic");
  produce->add_option("--key-separator", line.produce.key_separator,
                      "the part of a line before it is the record's key; a line without it has no key");
  produce->add_flag("--binary", arguments.binary, kBinaryHelp);
  produce->add_flag("--null,-Z", arguments.nulls, "store an empty value as null, which deletes its key when compacted");
  add_summary_flags(*produce, arguments);

  auto* consume = add_command(app, line.command, Command::kConsume, "consume",
                              "consume records to the end of the topic; write each as a line to stdout");
  add_topic(*consume, line);
  consume->add_option("--max,-n", arguments.max, "consume at most this many records")->check(from_one());
  consume->add_option("--group,-g", line.reading.group, "read as this group, and commit what was written")
      ->check(reject_empty);
  consume->add_option("--from", arguments.position, std::string("with --group: seek first: ") + kPositionHelp)
      ->needs("--group")
      ->check(reject_empty);
  consume->add_flag("--follow,-f", line.reading.follow, "wait for new records instead of ending");
  consume->add_option("--depth", line.reading.depth, "max records per request")
      ->check(CLI::Range(std::size_t{1}, limits::kMaxPipelinedRequests))
      ->capture_default_str()
      ->excludes("--group");
  consume->add_flag("--null,-Z", arguments.nulls, kNullsHelp);
  add_summary_flags(*consume, arguments);
}

void add_tail(CLI::App& app, CommandLine& line, Arguments& arguments) {
  auto* tail = add_command(app, line.command, Command::kTail, "tail",
                           "write the last records of a topic to stdout; moves no cursor");
  add_topic(*tail, line);
  tail->add_option("--last,-n", line.reading.last, "how many records before the end")->capture_default_str();
  tail->add_option("--from", arguments.position, std::string("where to begin instead: ") + kPositionHelp)
      ->check(reject_empty);
  tail->add_option("--max", arguments.max, "write at most this many records")->check(from_one());
  tail->add_flag("--follow,-f", line.reading.follow, "wait for new records instead of ending");
  tail->add_flag("--null,-Z", arguments.nulls, kNullsHelp);
  tail->add_flag("--json", line.reading.json, "each record as a line of JSON: offset, timestamp, key, headers, value");
}

void add_node(CLI::App& app, CommandLine& line) {
  auto* node = add_family(app, line, Command::kNode, "node", "the nodes of the cluster: list, drain, remove");
  const auto add = [&](NodeOptions::Action action, const char* name, const char* description) {
    return add_command(*node, line.node.action, action, name, description);
  };
  add_json_flag(add(NodeOptions::Action::kList, "list", "print the state of each node and its replicas"),
                line.node.json);
  auto* drain = add(NodeOptions::Action::kDrain, "drain", "move all partitions and replicas off a node");
  drain->add_flag("--cancel", line.node.cancel, "stop draining the node");
  auto* remove = add(NodeOptions::Action::kRemove, "remove", "remove a node from the cluster permanently");
  for (auto* change : {drain, remove}) {
    change->add_option("node", line.node.node, "the node's id")->required()->check(from_one());
    change->add_flag("--yes", line.node.yes, "do not ask at a terminal");
    change->add_flag("--dry-run", line.node.dry_run, "only print what it would do to redundancy and disk space");
  }
  remove->add_flag("--lose-data", line.node.lose_data, "even if it has the only replica of some data");
}

void add_transaction(CLI::App& app, CommandLine& line) {
  auto* transaction =
      add_family(app, line, Command::kTransaction, "transaction", "the transactions of Kafka clients: list, abort");
  add_json_flag(transaction->add_subcommand("list", "print the unfinished transactions, the oldest first"),
                line.transactions.json);
  auto* abort = transaction->add_subcommand("abort", "abort an open transaction, and fence its producer");
  add_word(abort, "id", line.transactions.abort, "its transactional id");
}

void add_users(CLI::App& app, CommandLine& line) {
  auto* user =
      add_family(app, line, Command::kUser, "user", "the users of the cluster: list, add, password, rate, delete");
  using Action = UserCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = add_command(*user, line.users.action, action, name, description);
    if (action != Action::kList) add_word(sub, "user", line.users.user, "the user's name");
    return sub;
  };
  add_json_flag(add(Action::kList, "list", "print every user"), line.users.json);
  auto* added = add(Action::kAdd, "add", "add a user; asks for the password, or reads it from stdin");
  added->add_flag("--admin", line.users.administrator, "allow the user every operation");
  added->add_option("--rate", line.users.rate, "the user's quota on each node, in bytes per second");
  add(Action::kPassword, "password", "change a user's password; asks for it, or reads it from stdin");
  add(Action::kRate, "rate", "change the user's quota on each node")
      ->add_option("bytes", line.users.rate, "per second; 0: no limit")
      ->required();
  add(Action::kDelete, "delete", "delete a user and the user's ACLs");
}

void add_acls(CLI::App& app, CommandLine& line) {
  auto* acl = add_family(app, line, Command::kAcl, "acl", "the ACLs of users: list, add, remove");
  using Action = AclCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = add_command(*acl, line.acls.action, action, name, description);
    if (action == Action::kList) return sub;
    add_word(sub, "user", line.acls.user, "the user; ANONYMOUS: unauthenticated clients; *: everybody");
    auto* operations = sub->add_option("operations", line.acls.operations,
                                       "comma-separated: read, write, create, delete, alter, describe, all");
    auto* resource = sub->add_option("resource", line.acls.resource,
                                     "topic NAME, topics PREFIX, group NAME, groups PREFIX, transactional-id NAME, "
                                     "transactional-ids PREFIX, or cluster; the name * means all");
    resource->expected(1, 2);
    operations->check(reject_empty);  // otherwise an unset shell variable would stand for all ACLs
    if (action == Action::kAdd) operations->required(), resource->required();
    sub->add_flag("--deny", line.acls.deny, "a deny ACL, which overrides those that allow");
    sub->add_option("--host", line.acls.host, "applies only to clients from this IP address")->check(reject_empty);
    return sub;
  };
  add_json_flag(add(Action::kList, "list", "print every ACL"), line.acls.json);
  add(Action::kAdd, "add", "add ACLs for a user");
  add(Action::kRemove, "remove", "remove ACLs; all of the user's if none is named")
      ->add_flag("--if-exists", line.acls.if_exists, "exit with 0 even if no ACL matches");
}

Progress::Style style_of(const Arguments& arguments) {
  if (arguments.quiet) return Progress::Style::kQuiet;
  return arguments.json ? Progress::Style::kJson : Progress::Style::kPlain;
}

/// Refuses names that the server would read as other words of a request, and parses the position.
client::Result<void> apply_names(const Arguments& arguments, CommandLine& line) {
  for (const std::string* topic : {&line.topic, &line.topics.topic, &line.topics.new_name, &line.groups.topic}) {
    if (topic->empty()) continue;
    if (auto valid = client::check_topic(*topic); !valid) return valid;
  }
  for (const std::string* group : {&line.reading.group, &line.groups.group}) {
    if (group->empty() || protocol::can_be_named(*group)) continue;
    return client::invalid_request("invalid group name: it has 1 to 1,024 bytes of UTF-8");
  }
  if (arguments.position.empty()) return {};
  const auto position = parse_position(arguments.position);
  if (!position) return std::unexpected(position.error());
  line.reading.from = line.groups.position = line.topics.before = *position;
  return {};
}

client::Result<void> apply(Arguments& arguments, const CLI::App& app, CommandLine& line) {
  if (line.command != Command::kInspect && line.command != Command::kExport && line.command != Command::kBucket) {
    if (auto applied = apply_connection_flags(arguments.connection, line.connection); !applied) return applied;
  }
  if (auto applied = apply_names(arguments, line); !applied) return applied;
  const bool from_stdin = arguments.words == std::vector<std::string>{"-"};
  for (std::vector<std::string>* list : {&line.acls.resource, &arguments.words, &line.topics.options}) {
    std::ranges::transform(*list, list->begin(), as_typed);
  }
  if (!from_stdin) line.payload = fmt::format("{}", fmt::join(arguments.words, " "));
  line.produce.topic = line.reading.topic = line.topic;
  line.produce.register_topic = !arguments.no_register;
  line.produce.binary = line.write.binary = arguments.binary;
  line.produce.style = style_of(arguments);
  if (app.count("--timeout") > 0) line.produce.outage_timeout = line.connection.reply_timeout;
  if (line.command == Command::kConsume) line.reading.summary = style_of(arguments);
  if (arguments.max > 0) line.reading.max = arguments.max;
  line.produce.nulls = line.reading.nulls = arguments.nulls;
  line.connection.nulls = arguments.nulls || line.reading.json;
  return {};
}

}  // namespace

std::variant<CommandLine, int> parse_command_line(int argc, const char* const* argv) {
  CommandLine line;
  Arguments arguments;
  CLI::App app{std::string(kDescription), "walrus-cli"};
  app.footer(std::string(kFooter));
  app.require_subcommand(0, 1);
  app.fallthrough();
  app.ignore_case();
  add_connection_flags(app, arguments.connection);
  app.set_version_flag("--version", "walrus-cli " + software_version());
  add_topic_commands(app, line, arguments.position);
  add_stream_commands(app, line, arguments);
  add_tail(app, line, arguments);
  add_group_commands(app, line, arguments.position);
  add_one_off_commands(app, line, arguments);
  add_node(app, line);
  add_transaction(app, line);
  add_users(app, line);
  add_acls(app, line);
  add_backup_commands(app, line);
  add_mirror_commands(*add_family(app, line, Command::kMirror, "mirror", "copy from another cluster"), line.mirrors);
  add_offline_commands(app, line);
  add_write_commands(app, line, arguments);
  std::string completion;
  app.add_subcommand("completion", "print the completion script for bash or zsh, or the manual page")
      ->add_option("for", completion, "bash, zsh or man")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "man"}));
  unmark_values(app);
  try {
    std::vector<std::string> words = marked_words(std::span(argv, static_cast<std::size_t>(argc)).subspan(1));
    std::ranges::reverse(words);  // CLI11 takes the arguments in reverse order
    app.parse(std::move(words));
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);
    std::string what = error.what();
    std::erase(what, kAsTyped);
    return value_of(report(ExitStatus::kUsage, fmt::format("{}. See walrus-cli --help.", what)));
  }
  if (!completion.empty()) {
    const std::string text = completion == "man"   ? manual_page(app)
                             : completion == "zsh" ? zsh_completion(app)
                                                   : bash_completion(app);
    return value_of(write_stdout(text) ? ExitStatus::kOk : ExitStatus::kRefused);
  }
  if (const auto applied = apply(arguments, app, line); !applied) {
    return value_of(report(ExitStatus::kUsage, applied.error().text));
  }
  return line;
}

}  // namespace walrus::cli
