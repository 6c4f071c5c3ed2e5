// The command lines of the commands about the cluster as a whole and its nodes.
#include <CLI/CLI.hpp>

#include "base/text_encoding.h"
#include "cli/command_line.h"
#include "cli/flag_helpers.h"

namespace walrus::cli {
namespace {

void add_health_commands(CLI::App& app, CommandLine& line) {
  const auto add = [&](Command command, const char* name, const char* description) {
    return add_command(app, line.command, command, name, description);
  };
  auto* status = add(Command::kStatus, "status", "check the health of the cluster; exit with 1 if it has a problem");
  add_json_flag(status, line.status.json);
  status->add_option("--wait", line.status.wait_seconds, "seconds to wait until the cluster is healthy")
      ->transform(with_unit(Unit::kSeconds))
      ->check(CLI::Range(0, 86400));
  auto* scrub = add(Command::kScrub, "scrub", "have every node check all its files now");
  scrub->add_flag("--wait", line.scrub.wait, "wait until all have finished; exit with 1 if one finds damage");
  add_json_flag(scrub, line.scrub.json);
  auto* top = add(Command::kTop, "top", "show health, rates, nodes, busy topics and lagging groups live; q quits");
  top->add_flag("--once", line.top.once, "print one frame, as when stdout is not a terminal");
  top->add_flag("--json", line.top.json, "one frame as one line of JSON");
}

void add_on_call_commands(CLI::App& app, CommandLine& line) {
  OnCallOptions& options = line.on_call;
  auto* check =
      add_command(app, line.command, Command::kCheck, "check",
                  "test disks, links, clocks and limits before going live; loads each disk for about two seconds");
  auto* level =
      add_command(app, line.command, Command::kLogLevel, "log-level", "show or change the log level of running nodes");
  level
      ->add_option("level", options.level,
                   "trace, debug (also what the busiest clients do), info, warn or error; default: the configured one")
      ->transform(
          CLI::IsMember({"trace", "debug", "info", "warn", "warning", "error", "off", "default"}, CLI::ignore_case)
              .description(""));
  const auto to_milliseconds = [](std::string& text) {
    const Result<std::uint64_t> ms = text == "0" || lower_case(text) == "forever" ? 0 : parse_duration_ms(text);
    if (ms) text = std::to_string(*ms);
    return ms ? std::string() : ms.error().detail;
  };
  level
      ->add_option("--for", options.for_ms,
                   "the configured level returns after this time (15min); forever: at the next start")
      ->type_name("DURATION")
      ->transform(CLI::Validator(to_milliseconds, ""))
      ->check(
          [&options](const std::string&) { return options.level == "default" ? "the level default does not end" : ""; })
      ->needs("level");
  for (CLI::App* command : {check, level}) {
    command->add_option("--node", options.node, "only this node")->check(from_one().description(""));
  }
  auto* bundle =
      add_command(app, line.command, Command::kSupportBundle, "support-bundle",
                  "write the cluster's state, settings and last log lines to a file, without records or secrets");
  bundle->add_option("--output,-o", options.file, "the new file; -: stdout")->check(reject_empty);
  for (CLI::App* command : {check, level, bundle}) add_json_flag(command, options.json);
}

void add_node(CLI::App& app, CommandLine& line) {
  auto* node = add_family(app, line, Command::kNode, "node", "the nodes of the cluster: list, token, drain, remove");
  const auto add = [&](NodeOptions::Action action, const char* name, const char* description) {
    return add_command(*node, line.node.action, action, name, description);
  };
  add_json_flag(add(NodeOptions::Action::kList, "list", "print the state of each node and its replicas"),
                line.node.json);
  add_json_flag(add(NodeOptions::Action::kToken, "token", "print the secret that a new node needs to join"),
                line.node.json);
  auto* drain = add(NodeOptions::Action::kDrain, "drain", "move all partitions and replicas off a node");
  drain->add_flag("--cancel", line.node.cancel, "stop draining the node");
  auto* remove = add(NodeOptions::Action::kRemove, "remove", "remove a node from the cluster permanently");
  for (auto* change : {drain, remove}) {
    change->add_option("node", line.node.node, "the node's id")->required()->check(from_one());
    change->add_flag("--yes,-y", line.node.yes, "do not ask at a terminal");
    change->add_flag("--dry-run", line.node.dry_run, "only print what it would do to redundancy and disk space");
    add_json_flag(change, line.node.json);
  }
  remove->add_flag("--lose-data", line.node.lose_data, "even if it has the only replica of some data");
}

void add_transaction(CLI::App& app, CommandLine& line) {
  auto* transaction =
      add_family(app, line, Command::kTransaction, "transaction", "the transactions of Kafka clients: list, abort");
  add_json_flag(transaction->add_subcommand("list", "print the unfinished transactions, the oldest first")->alias("ls"),
                line.transactions.json);
  auto* abort = transaction->add_subcommand("abort", "abort an open transaction, and fence its producer");
  add_word(abort, "id", line.transactions.abort, "its transactional id");
  add_json_flag(abort, line.transactions.json);
}

}  // namespace

void add_cluster_commands(CLI::App& app, CommandLine& line) {
  add_health_commands(app, line);
  add_on_call_commands(app, line);
  add_node(app, line);
  add_transaction(app, line);
  auto* profile = add_family(app, line, Command::kProfile, "profile", "the profiles in ~/.config/walrus: list");
  add_json_flag(profile->add_subcommand("list", "print each profile with its address and login")->alias("ls"),
                line.profiles_as_json);
}

}  // namespace walrus::cli
