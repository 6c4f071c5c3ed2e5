// The command lines of topic, defaults and group.
#include <CLI/CLI.hpp>

#include <string>

#include "cli/command_line.h"
#include "cli/deletion_preview.h"
#include "cli/flag_helpers.h"

namespace walrus::cli {

void add_group_commands(CLI::App& app, CommandLine& line, std::string& position) {
  auto* group =
      add_family(app, line, Command::kGroup, "group", "the groups of a topic's readers: list, describe, seek, delete");
  using Action = GroupCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = add_command(*group, line.groups.action, action, name, description);
    sub->add_option("topic", line.groups.topic, "the topic's name; or one partition, such as logs#0")
        ->required(action != Action::kList)
        ->check(reject_empty);
    if (action != Action::kList) add_word(sub, "group", line.groups.group, "the group's name");
    if (action == Action::kSeek || action == Action::kDelete) {
      sub->add_option("--kind", line.groups.kind, "if a cursor and a group of Kafka clients have this name: which one")
          ->check(CLI::IsMember({"cursor", "kafka"}));
    }
    return sub;
  };
  add_json_flag(
      add(Action::kList, "list", "print each group's position and lag; without a topic, the groups of all topics"),
      line.groups.json);
  add_json_flag(add(Action::kDescribe, "describe", "print one group's position and lag"), line.groups.json);
  add_word(add(Action::kSeek, "seek", "move a group forward or back"), "place", position, kPositionHelp);
  add(Action::kDelete, "delete", "delete a group with its position")
      ->add_flag("--if-exists", line.groups.if_exists, "exit with 0 even if there is no such group");
}

void add_topic_commands(CLI::App& app, CommandLine& line, std::string& position) {
  auto* topic = add_family(app, line, Command::kTopic, "topic",
                           "the topics of the cluster: list, describe, create, alter, trim, delete, restore, recover");
  using Action = TopicCommandOptions::Action;
  const auto add = [&](Action action, const char* name, const char* description) {
    auto* sub = add_command(*topic, line.topics.action, action, name, description);
    if (action != Action::kList) add_word(sub, "topic", line.topics.topic, "the topic's name");
    return sub;
  };
  const char* const options =
      "NAME=VALUE: partitions (alter: never fewer), replicas, and settings such as retention.ms=604800000 (-1: no "
      "limit), cleanup.policy=compact or walrus.fsync=never; NAME= gives a setting its default. topic describe --all "
      "lists them. The older names retention_ms, retention_bytes, retention_records, max_bytes_per_second (0: no "
      "limit), segment_entries and fsync work, too";
  add_json_flag(add(Action::kList, "list", "print every topic"), line.topics.json);
  auto* describe = add(Action::kDescribe, "describe", "print a topic's segments, and its settings with their sources");
  add_json_flag(describe, line.topics.json);
  describe->add_flag("--all", line.topics.all, "also the settings that have their built-in default");
  add(Action::kCreate, "create", "create a topic; fails if it exists with other settings")
      ->add_option("options", line.topics.options, options);
  auto* alter = add(Action::kAlter, "alter", "change a topic's settings");
  alter->add_option("options", line.topics.options, options)->required();
  auto* trim = add(Action::kTrim, "trim", "delete the oldest whole segments; prints the first offset that is kept");
  add_word(trim, "before", position, std::string("the first record to keep: ") + kPositionHelp);
  auto* deletion = add(Action::kDelete, "delete", "delete a topic with all its records");
  deletion->add_flag("--no-backup", line.topics.skips_backup, "do not wait until the bucket has its newest records");
  auto* defaults = app.add_subcommand("defaults", "print or change the cluster-wide defaults of topic settings");
  defaults->callback([&line] {
    line.command = Command::kTopic;
    line.topics.action = Action::kDefaults;
  });
  defaults->add_option("settings", line.topics.options,
                       "NAME=VALUE, such as retention.ms=604800000; NAME= removes one");
  add_json_flag(defaults, line.topics.json);
  for (CLI::App* command : {alter, trim, deletion, defaults}) add_preview_flags(*command, line.topics.preview);
  auto* restore = add(Action::kRestore, "restore", "undo a deletion, a trim or a lower retention, from the bucket");
  restore
      ->add_option("--at", line.topics.at,
                   "a time before the mistake, such as 2026-12-20T10:00:00Z, or latest; not needed for a deleted topic")
      ->check(reject_empty);
  restore->add_option("--as", line.topics.new_name, "create a copy with this name")->check(reject_empty);
  add(Action::kRecover, "recover",
      "reopen a topic whose disks are permanently lost: gives up the records that only they held, and reports them")
      ->add_flag("--lose-data", line.topics.lose_data, "required, since records are given up")
      ->disable_flag_override()
      ->required();
}

}  // namespace walrus::cli
