// The command lines of topic, defaults and group.
#include <CLI/CLI.hpp>

#include <string>
#include <utility>

#include "cli/command_line.h"
#include "cli/deletion_preview.h"
#include "cli/flag_helpers.h"

namespace walrus::cli {
namespace {

using GroupAction = GroupCommandOptions::Action;
using TopicAction = TopicCommandOptions::Action;

void add_kind(CLI::App* command, GroupCommandOptions& options) {
  command->add_option("--kind", options.kind, "if a cursor and a group of Kafka clients have this name: which one")
      ->check(CLI::IsMember({"cursor", "kafka"}));
}

/// describe and delete also take a topic before the group, as in earlier versions.
CLI::App* add_group_command(CLI::App& group, GroupCommandOptions& options, GroupAction action, const char* name,
                            const char* description) {
  auto* sub = add_command(group, options.action, action, name, description);
  add_word(sub, "group", options.group, "the group's name");
  auto* topics = add_repeated(sub, "--topic,-t", options.topics, "only in this topic; may be repeated");
  if (action != GroupAction::kSeek) {
    sub->add_option("of_topic", options.topic)->group(kHidden)->check(reject_empty)->excludes(topics);
  }
  add_kind(sub, options);
  add_json_flag(sub, options.json);
  return sub->callback([&options, action] {
    options.action = action;
    options.is_across_topics = options.topic.empty();
    if (!options.is_across_topics) std::swap(options.topic, options.group);
    if (action == GroupAction::kSeek && options.position.empty() && !options.shift) {
      throw CLI::RequiredError("--to or --shift");
    }
  });
}

/// Returns what is wrong with the text.
std::string normalize_position_or_list(std::string& text) {
  const client::Result<std::string> parsed = parse_position_or_list(text);
  if (parsed) text = *parsed;
  return parsed ? std::string() : parsed.error().text;
}

CLI::Option* add_position_or_list(CLI::App* command, const char* name, std::string& position,
                                  const std::string& meaning) {
  return command
      ->add_option(name, position, meaning + ": " + kPositionHelp + "; or offsets by partition, as in 0:12,1:40")
      ->type_name("POSITION")
      ->transform(CLI::Validator(normalize_position_or_list, ""));
}

void add_setting_flags(CLI::App* command, TopicCommandOptions& options) {
  command->add_option(
      "settings", options.options,
      "NAME=VALUE, such as retention.ms=7d (-1: no limit), retention.bytes=10GiB or cleanup.policy=compact; "
      "NAME= gives a setting its default. topic describe --all lists them");
  const auto add = [&](const char* flags, const char* prefix, const char* description) {
    const auto take = [&options, prefix](const std::vector<std::string>& values) {
      for (const std::string& value : values) options.options.push_back(prefix + value);
    };
    return command->add_option_function<std::vector<std::string>>(flags, take, description)
        ->allow_extra_args(false)
        ->check(reject_empty);
  };
  add("--partitions,-p", "partitions=", "how many; a topic cannot lose any")->type_name("N");
  add("--replicas,-r,--replication-factor", "replicas=", "how many nodes have each record")->type_name("N");
  add("--config,-c", "", "")->group(kHidden);
}

void add_trim(CLI::App* trim, TopicCommandOptions& options) {
  auto* former = add_position(trim, "position", options.before, "")->group(kHidden);
  auto* before =
      add_position_or_list(trim, "--before", options.before, "the first record to keep; latest empties the topic")
          ->excludes(former);
  trim->add_option("--partition,-p", options.partition, "only in this partition")->needs(before);
  trim->add_flag("--no-backup", options.skips_backup, "do not wait until the bucket has the records")->needs(before);
  trim->callback([&options, before] {
    options.action = TopicAction::kTrim;
    options.is_exact = before->count() > 0;
    if (options.before.empty()) throw CLI::RequiredError("--before");
  });
}

}  // namespace

void add_group_commands(CLI::App& app, CommandLine& line) {
  GroupCommandOptions& options = line.groups;
  auto* group =
      add_family(app, line, Command::kGroup, "group", "the groups of consumers: list, describe, reset, delete");
  auto* list =
      add_command(*group, options.action, GroupAction::kList, "list", "print each group with its members and its lag");
  list->add_option("topic", options.topic, "only the groups of this topic, with their offsets")->check(reject_empty);
  add_json_flag(list, options.json);
  add_group_command(*group, options, GroupAction::kDescribe, "describe",
                    "print a group's offsets, lag and members, in all its topics");
  auto* reset = add_group_command(*group, options, GroupAction::kSeek, "reset",
                                  "move a group whose consumers are stopped; with --topic, also a new one");
  auto* to = add_position_or_list(reset, "--to", options.position, "where it goes on");
  reset->add_option("--shift", options.shift, "or by how many offsets: 1 skips a record, -10 repeats ten")
      ->excludes(to);
  reset->add_option("--partition,-p", options.partition, "only in this partition");
  reset->add_flag("--dry-run", options.dry_run, "only print the old and the new offsets");
  auto* remove = add_group_command(*group, options, GroupAction::kDelete, "delete", "delete a group with its offsets");
  remove->add_flag("--if-exists", options.if_exists, "exit with 0 even if there is no such group");
  remove->add_flag("--yes,-y", options.yes, "do not ask at a terminal");

  auto* seek =
      add_command(*group, options.action, GroupAction::kSeek, "seek", "move a group in one topic; see group reset")
          ->group(kHidden);
  add_word(seek, "topic", options.topic, "the topic's name; or one partition, such as logs#0");
  add_word(seek, "group", options.group, "the group's name");
  add_position(seek, "position", options.position, "where it goes on")->required();
  add_kind(seek, options);
}

void add_topic_commands(CLI::App& app, CommandLine& line) {
  TopicCommandOptions& options = line.topics;
  auto* topic = add_family(app, line, Command::kTopic, "topic",
                           "the topics of the cluster: list, describe, create, alter, trim, delete, restore, recover");
  const auto add = [&](TopicAction action, const char* name, const char* description) {
    auto* sub = add_command(*topic, options.action, action, name, description);
    if (action != TopicAction::kList) add_word(sub, "topic", options.topic, "the topic's name");
    add_json_flag(sub, options.json);
    return sub;
  };
  add(TopicAction::kList, "list", "print every topic with its size");
  auto* describe = add(TopicAction::kDescribe, "describe",
                       "print a topic's partitions with their offsets, and its settings with their sources");
  describe->add_flag("--all", options.all, "also the settings that have their built-in default");
  describe->add_flag("--segments", options.segments,
                     "the segments of partition 0 instead; logs#3 shows those of partition 3");
  auto* create = add(TopicAction::kCreate, "create", "create a topic; fails if it exists with other settings");
  create->add_flag("--if-not-exists", options.if_not_exists,
                   "leave a topic that exists as it is, whatever its settings");
  auto* alter = add(TopicAction::kAlter, "alter", "change a topic's settings, or add partitions");
  for (CLI::App* command : {create, alter}) add_setting_flags(command, options);
  auto* trim = add(TopicAction::kTrim, "trim", "delete the oldest records, or all");
  add_trim(trim, options);
  auto* deletion = add(TopicAction::kDelete, "delete", "delete a topic with all its records");
  deletion->add_flag("--no-backup", options.skips_backup, "do not wait until the bucket has its newest records");
  auto* defaults = app.add_subcommand("defaults", "print or change the cluster-wide defaults of topic settings");
  defaults->callback([&line] {
    line.command = Command::kTopic;
    line.topics.action = TopicAction::kDefaults;
  });
  defaults->add_option("settings", options.options, "NAME=VALUE, such as retention.ms=7d; NAME= removes one");
  add_json_flag(defaults, options.json);
  for (CLI::App* command : {alter, trim, deletion, defaults}) add_preview_flags(*command, options.preview);
  auto* restore =
      add(TopicAction::kRestore, "restore", "undo a deletion, a trim or a lower retention, from the bucket");
  restore
      ->add_option("--at", options.at,
                   "a time before the mistake, such as 2026-12-20T10:00:00Z or -1h; latest; or a checkpoint as bucket "
                   "list names it. Not needed for a deleted topic")
      ->check(reject_empty);
  restore->add_option("--as", options.new_name, "create a copy with this name")->check(reject_empty);
  restore
      ->add_flag(
          "--with-later-records", options.with_later_records,
          "also the records that were written after --at, even if retention or compaction has deleted them since")
      ->needs("--at");
  restore->add_option("settings", options.options,
                      "NAME=VALUE for a topic that is created, such as retention.ms=-1 or cleanup.policy=delete");
  add(TopicAction::kRecover, "recover",
      "reopen a topic whose disks are permanently lost: gives up the records that only they held, and reports them")
      ->add_flag("--lose-data", options.lose_data, "required, since records are given up")
      ->disable_flag_override()
      ->required();
}

}  // namespace walrus::cli
