// The command lines of the commands about users, ACLs, quotas and clients, and of the file that has them.
#include <CLI/CLI.hpp>

#include "cli/command_line.h"
#include "cli/flag_helpers.h"

namespace walrus::cli {
namespace {

void add_users(CLI::App& app, CommandLine& line) {
  auto* user =
      add_family(app, line, Command::kUser, "user", "the users of the cluster: list, add, password, rate, delete");
  using Action = UserCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = add_command(*user, line.users.action, action, name, description);
    if (action != Action::kList) add_word(sub, "user", line.users.user, "the user's name");
    add_json_flag(sub, line.users.json);
    return sub;
  };
  add(Action::kList, "list", "print every user");
  auto* added = add(Action::kAdd, "add", "add a user; asks for the password, or reads it from stdin");
  added->add_flag("--admin", line.users.administrator, "allow the user every operation");
  added->add_option("--rate", line.users.rate, "the user's quota on each node, in bytes per second")
      ->transform(with_unit(Unit::kBytes));
  add(Action::kPassword, "password", "change a user's password; asks for it, or reads it from stdin");
  add(Action::kRate, "rate", "change the user's quota on each node")
      ->add_option("bytes", line.users.rate, "per second, as in 10MB; 0: no limit")
      ->transform(with_unit(Unit::kBytes))
      ->required();
  add(Action::kDelete, "delete", "delete a user and the user's ACLs");
}

void add_acls(CLI::App& app, CommandLine& line) {
  auto* acl = add_family(app, line, Command::kAcl, "acl", "the ACLs of users: list, add, remove");
  using Action = AclCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = add_command(*acl, line.acls.action, action, name, description);
    add_json_flag(sub, line.acls.json);
    if (action == Action::kList) return sub;
    add_word(sub, "user", line.acls.user, "the user; ANONYMOUS: unauthenticated clients; *: everybody");
    auto* operations = sub->add_option(
        "operations", line.acls.operations,
        "comma-separated: read, write, create, delete, alter, describe, describe_configs, alter_configs, all");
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
  add(Action::kList, "list", "print every ACL");
  add(Action::kAdd, "add", "add ACLs for a user")
      ->add_flag("--future-user", line.acls.future_user, "the user is added later, so the name is not misspelt");
  add(Action::kRemove, "remove", "remove ACLs; all of the user's if none is named")
      ->add_flag("--if-exists", line.acls.if_exists, "exit with 0 even if no ACL matches");
}

void add_quotas(CLI::App& app, CommandLine& line) {
  auto* quota = add_family(app, line, Command::kQuota, "quota", "the quotas of Kafka clients: list, set, delete");
  using Action = QuotaOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = add_command(*quota, line.quotas.action, action, name, description);
    add_json_flag(sub, line.quotas.json);
    return sub;
  };
  const std::string whose =
      "whose it is: user=NAME, client-id=ID, both, or ip=ADDRESS; '<default>' stands for all others";
  add(Action::kList, "list", "print every quota");
  add(Action::kSet, "set", "limit clients on each node, as in: quota set user=shop producer_byte_rate=10MB")
      ->add_option("words", line.quotas.words,
                   whose +
                       ". Then its rates a second: producer_byte_rate, consumer_byte_rate or, for an ip, "
                       "connection_creation_rate; NAME= removes one")
      ->required();
  add(Action::kDelete, "delete", "remove all rates of a quota")
      ->add_option("words", line.quotas.words, whose)
      ->required();
}

void add_clients(CLI::App& app, CommandLine& line) {
  auto* client = add_family(app, line, Command::kClient, "client",
                            "who is connected, and how much each writes and reads: list, close");
  ClientOptions& options = line.clients;
  auto* list = add_command(*client, options.closes, false, "list",
                           "print the connections with their present rates, the busiest first");
  list->add_option("--topic,-t", options.topic, "only those that write or read this topic")->check(reject_empty);
  list->add_option("--search", options.search, "only those with this text in their address, user or client id");
  list->add_option("--max,-n", options.max, "at most this many")->check(CLI::Range(1, 1'000))->capture_default_str();
  auto* close = add_command(*client, options.closes, true, "close", "close a connection; its client may connect again");
  add_word(close, "connection", options.connection, "as client list shows it");
  for (CLI::App* command : {list, close}) add_json_flag(command, options.json);
}

void add_apply(CLI::App& app, CommandLine& line) {
  ApplyOptions& options = line.apply;
  auto* apply = add_command(app, line.command, Command::kApply, "apply",
                            "bring topics, defaults, ACLs and quotas to what a file says, after a diff");
  apply->add_option("--file,-f", options.file, "TOML or JSON, as dump writes it; -: stdin")
      ->required()
      ->check(reject_empty);
  apply->add_flag("--dry-run", options.dry_run, "only print the diff, and let the node check each change");
  apply->add_flag("--yes,-y", options.yes, "do not ask; a script needs it for a change that deletes records");
  add_repeated(apply, "--prune", options.prune,
               "also delete these where the file does not list them. Your own ACLs stay, and so do the topics of "
               "frameworks, mirrors and dead letters")
      ->delimiter(',')
      ->check(CLI::IsMember({"settings", "topics", "acls", "quotas"}));
  add_repeated(apply, "--only", options.only, "only these parts")
      ->delimiter(',')
      ->check(CLI::IsMember(std::vector<std::string>(std::begin(kApplyParts), std::end(kApplyParts))));
  apply->footer(R"(A file:
  [[topics]]
  name = "orders"
  partitions = 6
  config = { "retention.ms" = "7d" }

  [[acls]]
  user = "shop"
  operations = ["read", "write"]
  resource = "topic"   # or group, transactional-id, cluster
  name = "orders"      # or prefix; also deny = true, host, future_user = true

  [[quotas]]
  user = "shop"
  producer_byte_rate = "10MB"

  [prune]
  keep_topic_prefixes = ["legacy-"]

An entry with absent = true is deleted. Nothing else is, without --prune.)");
  add_json_flag(apply, options.json);
  add_json_flag(add_command(app, line.command, Command::kDump, "dump",
                            "print the cluster's topics, defaults, ACLs and quotas as a file for apply"),
                options.json);
}

}  // namespace

void add_access_commands(CLI::App& app, CommandLine& line) {
  add_clients(app, line);
  add_quotas(app, line);
  add_users(app, line);
  add_acls(app, line);
  add_apply(app, line);
}

}  // namespace walrus::cli
