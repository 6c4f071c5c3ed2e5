#include "cli/command_line.h"

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <span>

#include "base/limits.h"
#include "cli/completion.h"
#include "cli/connection_flags.h"
#include "cli/console.h"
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

/// For unsigned numbers: "-1" wraps to a number above this range.
CLI::Range from_one() { return {std::uint64_t{1}, std::uint64_t{INT64_MAX}}; }

/// --group "$GROUP" with an unset variable must not mean "no group".
std::string reject_empty(const std::string& value) { return value.empty() ? "must not be empty" : std::string(); }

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

void add_topic(CLI::App& command, CommandLine& line) {
  command.add_option("topic", line.topic, "the topic")->required()->check(reject_empty);
}

void add_summary_flags(CLI::App& command, Arguments& arguments) {
  auto* json = command.add_flag("--json", arguments.json, "the summary on stderr as one line of JSON");
  command.add_flag("--quiet,-q", arguments.quiet, "no summary, no progress")->excludes(json);
}

constexpr const char* kBinaryHelp =
    "stdin is stored byte for byte; by default a byte-order mark is removed, and UTF-16 is converted to UTF-8";
constexpr const char* kNullsHelp = "write NULL for a null value, not an empty line";
constexpr const char* kPositionHelp =
    "offset, earliest, latest, or a time: @2026-12-20, @2026-12-20T10:00:00Z (UTC unless it says otherwise), @seconds "
    "or @milliseconds since 1970";

void add_payload(CLI::App& command, Arguments& arguments) {
  command
      .add_option("payload", arguments.words,
                  "the record; several words are joined by one blank; - reads all of stdin; -- before a payload that "
                  "begins with a dash")
      ->required();
  command.add_flag("--binary", arguments.binary, kBinaryHelp);
}

void add_write_commands(CLI::App& app, CommandLine& line, Arguments& arguments) {
  using Action = WriteOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = app.add_subcommand(name, description);
    sub->callback([&line, action] {
      line.command = Command::kWrite;
      line.write.action = action;
    });
    add_topic(*sub, line);
    return sub;
  };
  add_payload(*add(Action::kAppend, "append", "append one record and print its offset"), arguments);
  auto* expect =
      add(Action::kExpect, "expect", "append one record if the topic ends at the given offset; print its offset");
  expect->add_option("offset", line.write.number, "the offset at which the topic must end")->required();
  add_payload(*expect, arguments);
  auto* fence = add(Action::kFence, "fence", "refuse writes with a lower token from now on; print the topic's end");
  fence->add_option("token", line.write.number, "the fencing token, a number that only increases")->required();
}

void add_one_off_commands(CLI::App& app, CommandLine& line, Arguments& arguments) {
  const auto add = [&](Command command, const char* name, const char* description) {
    auto* sub = app.add_subcommand(name, description);
    sub->callback([&line, command] { line.command = command; });
    return sub;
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
  status->add_flag("--json", line.status.json, "as one line of JSON");
  status->add_option("--wait", line.status.wait_seconds, "seconds to wait until the cluster is healthy")
      ->check(CLI::Range(0, 86400));
  auto* top = add(Command::kTop, "top", "show health, rates, nodes, busy topics and lagging groups live; q quits");
  top->add_flag("--once", line.top.once, "print one frame, as when stdout is not a terminal");
  top->add_flag("--json", line.top.json, "one frame as one line of JSON");
}

void add_stream_commands(CLI::App& app, CommandLine& line, Arguments& arguments) {
  auto* produce = app.add_subcommand("produce", "append every line of stdin as a record");
  produce->callback([&line] { line.command = Command::kProduce; });
  add_topic(*produce, line);
  produce->add_flag("--no-register", arguments.no_register, "do not create the topic");
  produce->add_option("--key-separator", line.produce.key_separator,
                      "the part of a line before it is the record's key; a line without it has no key");
  produce->add_flag("--binary", arguments.binary, kBinaryHelp);
  produce->add_flag("--null,-Z", arguments.nulls, "store an empty value as null, which deletes its key when compacted");
  add_summary_flags(*produce, arguments);

  auto* consume =
      app.add_subcommand("consume", "consume records to the end of the topic; write each as a line to stdout");
  consume->callback([&line] { line.command = Command::kConsume; });
  add_topic(*consume, line);
  consume->add_option("--max,-n", arguments.max, "consume at most this many records")->check(from_one());
  consume->add_option("--group,-g", line.reading.group, "read as this group, and commit what was written")
      ->check(reject_empty);
  consume->add_option("--from", arguments.position, std::string("with --group: seek first: ") + kPositionHelp)
      ->needs("--group")
      ->check(reject_empty);
  consume->add_flag("--follow,-f", line.consume.follow, "wait for new records instead of ending");
  consume->add_option("--depth", line.consume.depth, "max records per request")
      ->check(CLI::Range(std::size_t{1}, limits::kMaxPipelinedRequests))
      ->capture_default_str()
      ->excludes("--group");
  consume->add_flag("--null,-Z", arguments.nulls, kNullsHelp);
  add_summary_flags(*consume, arguments);
}

void add_tail(CLI::App& app, CommandLine& line, Arguments& arguments) {
  auto* tail = app.add_subcommand("tail", "write the last records of a topic to stdout; moves no cursor");
  tail->callback([&line] { line.command = Command::kTail; });
  add_topic(*tail, line);
  tail->add_option("--last,-n", line.reading.last, "how many records before the end")->capture_default_str();
  tail->add_option("--from", arguments.position, std::string("where to begin instead: ") + kPositionHelp)
      ->check(reject_empty);
  tail->add_option("--max", arguments.max, "write at most this many records")->check(from_one());
  tail->add_flag("--follow,-f", line.consume.follow, "wait for new records instead of ending");
  tail->add_flag("--null,-Z", arguments.nulls, kNullsHelp);
  tail->add_flag("--json", line.reading.json, "each record as a line of JSON: offset, timestamp, key, headers, value");
}

void add_groups(CLI::App& app, CommandLine& line, Arguments& arguments) {
  auto* group = app.add_subcommand("group", "the groups of a topic's readers: list, describe, seek, delete");
  group->require_subcommand(1);
  group->ignore_case();
  using Action = GroupCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = group->add_subcommand(name, description);
    sub->callback([&line, action] {
      line.command = Command::kGroup;
      line.groups.action = action;
    });
    sub->add_option("topic", line.groups.topic, "the topic's name")
        ->required(action != Action::kList)
        ->check(reject_empty);
    if (action == Action::kList) return sub;
    sub->add_option("group", line.groups.group, "the group's name")->required()->check(reject_empty);
    return sub;
  };
  add(Action::kList, "list", "print each group's position and lag; without a topic, the groups of all topics")
      ->add_flag("--json", line.groups.json, "as one line of JSON");
  add(Action::kDescribe, "describe", "print one group's position and lag")
      ->add_flag("--json", line.groups.json, "as one line of JSON");
  add(Action::kSeek, "seek", "move a group forward or back")
      ->add_option("place", arguments.position, kPositionHelp)
      ->required()
      ->check(reject_empty);
  add(Action::kDelete, "delete", "delete a group with its position");
}

void add_offline_commands(CLI::App& app, CommandLine& line) {
  auto* inspect =
      app.add_subcommand("inspect", "show the contents of a data directory, offline and without changing it");
  inspect->callback([&line] { line.command = Command::kInspect; });
  inspect->add_option("directory", line.inspect.directory, "a --data-dir of walrusd, or a node_<id> in it")->required();
  inspect->add_flag("--verify", line.inspect.verify, "read everything and check every CRC");
  inspect->add_flag("--batches", line.inspect.batches, "list the batches of every segment");
  inspect->add_flag("--json", line.inspect.json, "as one JSON object");

  auto* exporting = app.add_subcommand("export", "write the records of a data directory as lines of JSON, offline");
  exporting->callback([&line] { line.command = Command::kExport; });
  exporting->add_option("directory", line.exporting.directory, "a --data-dir of walrusd, or a node_<id> in it")
      ->required();
  exporting->add_option("--topic", line.exporting.topic, "only this topic")->check(reject_empty);
  exporting->add_flag("--allow-missing", line.exporting.allow_missing,
                      "exit with 0 although offsets are missing on this node; they are still named");
}

void add_backup_commands(CLI::App& app, CommandLine& line) {
  auto* importing = app.add_subcommand("import", "append the lines of export from stdin, with keys, headers and times");
  importing->callback([&line] { line.command = Command::kImport; });
  importing->add_option("--topic", line.topic, "all records go to this topic")->check(reject_empty);

  auto* bucket = app.add_subcommand("bucket", "the backup in a bucket: list, check, checkpoint");
  bucket->require_subcommand(1)->ignore_case();
  auto* list = bucket->add_subcommand("list", "print the timelines and their checkpoints");
  auto* check = bucket->add_subcommand("check", "prove that every checkpoint can be restored; exit with 1 if not");
  auto* checkpoint = bucket->add_subcommand(
      "checkpoint", "have the cluster take a checkpoint now, and wait until it is complete; exit with 1 if it is not");
  checkpoint->add_option("--wait", line.bucket.wait_seconds, "seconds to wait at most (300)")
      ->check(CLI::Range(1U, protocol::CheckpointWait::kMaxMs / 1'000));
  bucket->callback(
      [&line, checkpoint] { line.command = checkpoint->parsed() ? Command::kCheckpoint : Command::kBucket; });
  check->callback([&line] { line.bucket.check = true; });
  check->add_flag("--newest", line.bucket.newest_only, "only the newest checkpoint of each timeline");
  check->add_flag("--quick", line.bucket.quick, "read no records: their objects only have to exist");
  object_store::Settings& settings = line.bucket.bucket;
  for (CLI::App* sub : {list, check}) {
    sub->add_option("location", settings.location, "s3://NAME/PREFIX or a directory")->required();
    sub->add_option("--bucket-endpoint", settings.endpoint, "the URL of the S3 server");
    sub->add_option("--bucket-credentials", settings.credentials, "the source of the keys, as for walrusd");
    sub->add_option("--bucket-region", settings.region, "the region that requests are signed for");
    sub->add_option("--bucket-ca", settings.ca_file, "the CA that signs the server's certificate");
  }
}

void add_topics(CLI::App& app, CommandLine& line, Arguments& arguments) {
  auto* topic = app.add_subcommand(
      "topic", "the topics of the cluster: list, describe, create, alter, trim, delete, restore, recover");
  topic->require_subcommand(1);
  topic->ignore_case();
  using Action = TopicCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = topic->add_subcommand(name, description);
    sub->callback([&line, action] {
      line.command = Command::kTopic;
      line.topics.action = action;
    });
    if (action == Action::kList) return sub;
    sub->add_option("topic", line.topics.topic, "the topic's name")->required()->check(reject_empty);
    return sub;
  };
  const char* const options =
      "NAME=VALUE: replicas, segment_entries, fsync (always, interval:MS, never: the latter two may lose acknowledged "
      "records in a power cut; default: as the node), retention_ms, retention_bytes, "
      "retention_records, max_bytes_per_second (0: no limit), partitions (alter: never fewer); or Kafka's topic "
      "configs, such as cleanup.policy=compact";
  add(Action::kList, "list", "print every topic")->add_flag("--json", line.topics.json, "as one line of JSON");
  add(Action::kDescribe, "describe", "print a topic's options and segments")
      ->add_flag("--json", line.topics.json, "as one line of JSON");
  add(Action::kCreate, "create", "create a topic; one that exists keeps its options")
      ->add_option("options", line.topics.options, options);
  add(Action::kAlter, "alter", "change a topic's options")
      ->add_option("options", line.topics.options, options)
      ->required();
  add(Action::kTrim, "trim", "delete the oldest whole segments; prints the first offset that is kept")
      ->add_option("before", arguments.position, std::string("the first record to keep: ") + kPositionHelp)
      ->required()
      ->check(reject_empty);
  add(Action::kDelete, "delete", "delete a topic with all its records, permanently")
      ->add_flag("--yes", line.topics.yes, "do not ask for confirmation");
  auto* restore = add(Action::kRestore, "restore", "undo a deletion or a trim, from a checkpoint in the bucket");
  restore->add_option("--at", line.topics.at, "a time before the mistake, such as 2026-12-20T10:00:00Z; or latest")
      ->required();
  restore->add_option("--as", line.topics.new_name, "create a copy with this name")->check(reject_empty);
  add(Action::kRecover, "recover",
      "reopen a topic whose disks are permanently lost: gives up the records that only they held, and reports them")
      ->add_flag("--lose-data", line.topics.lose_data, "required, since records are given up")
      ->required();
}

void add_node(CLI::App& app, CommandLine& line) {
  auto* node = app.add_subcommand("node", "the nodes of the cluster: list, drain, remove");
  node->require_subcommand(1);
  node->ignore_case();
  const auto add = [&](NodeOptions::Action action, const char* name, const char* description) {
    auto* sub = node->add_subcommand(name, description);
    sub->callback([&line, action] {
      line.command = Command::kNode;
      line.node.action = action;
    });
    return sub;
  };
  add(NodeOptions::Action::kList, "list", "print the state of each node and its replicas")
      ->add_flag("--json", line.node.json, "as one line of JSON");
  auto* drain = add(NodeOptions::Action::kDrain, "drain", "move all partitions and replicas off a node");
  drain->add_option("node", line.node.node, "the node's id")->required()->check(from_one());
  drain->add_flag("--cancel", line.node.cancel, "stop draining the node");
  auto* remove = add(NodeOptions::Action::kRemove, "remove", "remove a node from the cluster permanently");
  remove->add_option("node", line.node.node, "the node's id")->required()->check(from_one());
  remove->add_flag("--lose-data", line.node.lose_data, "even if it has the only replica of some data");
}

void add_transaction(CLI::App& app, CommandLine& line) {
  auto* transaction = app.add_subcommand("transaction", "the transactions of Kafka clients: list, abort");
  transaction->require_subcommand(1);
  transaction->ignore_case();
  transaction->callback([&line] { line.command = Command::kTransaction; });
  transaction->add_subcommand("list", "print the unfinished transactions, the oldest first")
      ->add_flag("--json", line.transactions.json, "as one line of JSON");
  transaction->add_subcommand("abort", "abort an open transaction, and fence its producer")
      ->add_option("id", line.transactions.abort, "its transactional id")
      ->required()
      ->check(reject_empty);
}

void add_users(CLI::App& app, CommandLine& line) {
  auto* user = app.add_subcommand("user", "the users of the cluster: list, add, password, rate, delete");
  user->require_subcommand(1);
  user->ignore_case();
  using Action = UserCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = user->add_subcommand(name, description);
    sub->callback([&line, action] {
      line.command = Command::kUser;
      line.users.action = action;
    });
    if (action != Action::kList) {
      sub->add_option("user", line.users.user, "the user's name")->required()->check(reject_empty);
    }
    return sub;
  };
  add(Action::kList, "list", "print every user")->add_flag("--json", line.users.json, "as one line of JSON");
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
  auto* acl = app.add_subcommand("acl", "the ACLs of users: list, add, remove");
  acl->require_subcommand(1);
  acl->ignore_case();
  using Action = AclCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = acl->add_subcommand(name, description);
    sub->callback([&line, action] {
      line.command = Command::kAcl;
      line.acls.action = action;
    });
    if (action == Action::kList) return sub;
    sub->add_option("user", line.acls.user, "the user; ANONYMOUS: unauthenticated clients; *: everybody")
        ->required()
        ->check(reject_empty);
    auto* operations = sub->add_option("operations", line.acls.operations,
                                       "comma-separated: read, write, create, delete, alter, describe, all");
    auto* resource = sub->add_option("resource", line.acls.resource,
                                     "topic NAME, topics PREFIX, group NAME, groups PREFIX, transactional-id NAME, "
                                     "transactional-ids PREFIX, or cluster; the name * means all");
    resource->expected(1, 2);
    operations->check(reject_empty);  // or a variable that is not set would stand for all ACLs
    if (action == Action::kAdd) operations->required(), resource->required();
    sub->add_flag("--deny", line.acls.deny, "a deny ACL, which overrides those that allow");
    sub->add_option("--host", line.acls.host, "applies only to clients from this IP address")->check(reject_empty);
    return sub;
  };
  add(Action::kList, "list", "print every ACL")->add_flag("--json", line.acls.json, "as one line of JSON");
  add(Action::kAdd, "add", "add ACLs for a user");
  add(Action::kRemove, "remove", "remove ACLs; all of the user's if none is named");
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
    if (group->empty()) continue;
    if (protocol::can_be_named(*group)) continue;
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
    if (auto applied = apply_connection_flags(app, arguments.connection, line.connection); !applied) return applied;
  }
  if (auto applied = apply_names(arguments, line); !applied) return applied;
  const bool from_stdin = arguments.words == std::vector<std::string>{"-"};
  for (std::vector<std::string>* list : {&arguments.words, &line.topics.options}) {
    std::ranges::transform(*list, list->begin(), as_typed);
  }
  if (!from_stdin) line.payload = fmt::format("{}", fmt::join(arguments.words, " "));
  line.produce.topic = line.consume.topic = line.topic;
  line.produce.register_topic = !arguments.no_register;
  line.produce.binary = line.write.binary = arguments.binary;
  line.produce.style = line.consume.style = style_of(arguments);
  if (app.count("--timeout") > 0) line.produce.outage_timeout = line.connection.reply_timeout;
  if (line.command == Command::kConsume) line.reading.summary = style_of(arguments);
  if (arguments.max > 0) line.consume.max = line.reading.max = arguments.max;
  line.produce.nulls = line.consume.nulls = line.reading.nulls = arguments.nulls;
  line.connection.nulls = arguments.nulls || line.reading.json;
  line.reading.topic = line.topic;
  line.reading.follow = line.consume.follow;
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
  app.set_version_flag("--version", "walrus-cli " WALRUS_VERSION);
  add_write_commands(app, line, arguments);
  add_one_off_commands(app, line, arguments);
  add_stream_commands(app, line, arguments);
  add_offline_commands(app, line);
  add_backup_commands(app, line);
  add_topics(app, line, arguments);
  add_groups(app, line, arguments);
  add_tail(app, line, arguments);
  add_node(app, line);
  add_transaction(app, line);
  add_users(app, line);
  add_acls(app, line);
  std::string completion;
  app.add_subcommand("completion", "print the completion script for bash or zsh, or the manual page")
      ->add_option("for", completion, "bash, zsh or man")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "man"}));
  unmark_values(app);
  try {
    std::vector<std::string> words = marked_words(std::span(argv, static_cast<std::size_t>(argc)).subspan(1));
    std::ranges::reverse(words);  // as CLI11 wants them
    app.parse(std::move(words));
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);
    std::string what = error.what();
    std::erase(what, kAsTyped);
    print_error(fmt::format("{}. See walrus-cli --help.", what));
    return value_of(ExitStatus::kUsage);
  }
  if (!completion.empty()) {
    const std::string text = completion == "man"   ? manual_page(app)
                             : completion == "zsh" ? zsh_completion(app)
                                                   : bash_completion(app);
    return value_of(write_stdout(text) ? ExitStatus::kOk : ExitStatus::kRefused);
  }
  if (const auto applied = apply(arguments, app, line); !applied) {
    print_error(applied.error().text);
    return value_of(ExitStatus::kUsage);
  }
  return line;
}

}  // namespace walrus::cli
