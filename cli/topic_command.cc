#include "cli/topic_command.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <string_view>
#include <unistd.h>
#include <utility>

#include "base/kafka_topic_name.h"
#include "cli/api.h"
#include "cli/changes.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/place.h"
#include "cli/question.h"
#include "cli/topic_listing.h"
#include "cli/topic_trim.h"
#include "cli/transformed.h"
#include "cli/typed_settings.h"
#include "protocol/restore_words.h"
#include "protocol/typed_position.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

/// On a terminal the name has to be typed again; otherwise --yes is required.
bool is_confirmed(client::Connection& connection, const TopicCommandOptions& options, const std::string& request) {
  if (options.preview.yes) return true;
  if (::isatty(STDIN_FILENO) == 0) return false;
  announce_deletions(connection, request);
  std::cerr << fmt::format("This deletes every record of '{}' in {}. Type its name to go on: ", options.topic,
                           cluster_title(connection));
  std::string typed;
  return std::getline(std::cin, typed) && typed == options.topic;
}

/// A setting that was set to its default changes no value, but the topic no longer follows that default.
Change change_between(std::string subject, const TopicValues& before, const TopicValues& after) {
  Change change{.subject = std::move(subject), .values = differences(before.own, after.own)};
  for (Change::Value& value : change.values) {
    const Values& all = value.before.empty() ? before.all : after.all;
    if (all.contains(value.name)) value.by_default = all.at(value.name);
  }
  return change;
}

ExitStatus print_unknown_change(const TopicCommandOptions& options, const client::Error& why) {
  print_error("it is done; what has changed cannot be shown: " + why.text);
  return options.json ? print_json({{"changes", nullptr}}) : print_reply("OK");
}

/// `words` are those of the request. A default that exceeds the nodes is not worth a warning for each topic.
void note_too_few_nodes(client::Connection& connection, std::string_view words) {
  constexpr std::string_view kWord = " replicas=";
  const std::size_t at = words.find(kWord);
  if (at == std::string_view::npos) return;
  words.remove_prefix(at + kWord.size());
  const auto replicas = protocol::parse_number(protocol::take_word(words)).value_or(0);
  const OrderedJson nodes = ask_json(connection, "NODES").value_or(OrderedJson());
  if (!nodes.is_array()) return;
  const auto count = std::count_if(nodes.begin(), nodes.end(),
                                   [](const OrderedJson& node) { return cell_of(node, "state") != "removed"; });
  if (std::cmp_less_equal(replicas, count)) return;
  print_error(fmt::format("the topic has only {} of its {} replicas until more nodes join: each node holds at most one",
                          count, replicas));
}

ExitStatus create(client::Connection& connection, const TopicCommandOptions& options, const std::string& words) {
  const auto before = read_topic_values(connection, options.topic);
  auto reply = ask(connection, (options.if_not_exists ? "REGISTER " : "CREATE ") + options.topic + words);
  const bool is_old_server = !reply && reply.error().text.starts_with("unknown command");
  if (is_old_server) reply = ask(connection, "REGISTER " + options.topic + words);
  if (!reply) return report(reply.error(), RequestKind::kOther, options.topic);
  if (before && *before) {
    return print_changes({}, options.json, fmt::format("the topic {} exists already", options.topic), "OK");
  }
  note_too_few_nodes(connection, words);
  if (!is_kafka_topic_name(options.topic)) {
    print_error(
        "Kafka's clients cannot see this topic: their names have only letters, digits, dots, underscores and dashes, "
        "and are neither . nor ..");
  }
  const auto after = before ? read_topic_values(connection, options.topic) : before;
  if (!after) return print_unknown_change(options, after.error());
  return print_change(
      {Change::Kind::kCreated, "topic " + options.topic, differences({}, after->value_or(TopicValues()).own)},
      options.json, "OK");
}

/// Of a topic, or of the cluster-wide defaults.
ExitStatus alter(client::Connection& connection, const TopicCommandOptions& options, const std::string& words) {
  const bool of_cluster = options.action == TopicCommandOptions::Action::kDefaults;
  const std::string request = (of_cluster ? "DEFAULTS" : "ALTER " + options.topic) + words;
  if (const auto ended = confirm_deletions(connection, request, options.preview)) return *ended;
  const auto read = [&] {
    if (of_cluster) return read_default_values(connection);
    return transformed(read_topic_values(connection, options.topic),
                       [](const auto& found) { return found.value_or(TopicValues()); });
  };
  const auto before = read();
  if (const auto reply = ask(connection, request); !reply) {
    return report(reply.error(), RequestKind::kOther, options.topic);
  }
  if (!of_cluster) note_too_few_nodes(connection, words);
  const auto after = before ? read() : before;
  if (!after) return print_unknown_change(options, after.error());
  return print_change(change_between(of_cluster ? "the cluster" : "topic " + options.topic, *before, *after),
                      options.json, "OK");
}

ExitStatus remove(client::Connection& connection, const TopicCommandOptions& options) {
  const std::string request = "DELETE " + options.topic + (options.skips_backup ? " no-backup" : "");
  if (options.skips_backup && options.preview.yes) {
    std::cerr << "Records that no checkpoint has yet cannot be restored afterwards.\n";
  }
  if (options.preview.dry_run) {
    return confirm_deletions(connection, request, options.preview).value_or(ExitStatus::kOk);
  }
  if (!options.preview.yes && ::isatty(STDIN_FILENO) == 1) {
    const auto described = ask(connection, "DESCRIBE " + options.topic);
    if (!described && is_not_found(described.error())) {
      return report(described.error(), RequestKind::kOther, options.topic);
    }
  }
  const CountedTopic counted(connection, options.topic, options.preview);
  if (!is_confirmed(connection, options, request)) {
    return report(ExitStatus::kUsage, "nothing was deleted: say --yes when it is meant");
  }
  if (counted.is_replaced()) return ExitStatus::kRefused;
  if (const auto reply = ask(connection, request); !reply) {
    return report(reply.error(), RequestKind::kOther, options.topic);
  }
  return print_change({Change::Kind::kDeleted, "topic " + options.topic}, options.json, "OK");
}

/// Those of a restore, by Kafka's names.
Result<std::string> setting_words(const TopicCommandOptions& options) {
  TopicSettings settings;
  for (const std::string_view word : options.options) {
    const std::size_t equals = word.find('=');  // run_topic() has checked the words
    WALRUS_TRY(add_typed_setting(settings, word.substr(0, equals), word.substr(equals + 1)));
  }
  if (!settings.contains("partitions") && !settings.contains("replicas")) return request_words(settings);
  return fail(ErrorCode::kInvalidArgument,
              "a restore keeps the partitions and replicas: change them afterwards, with topic alter");
}

ExitStatus print_restored(std::string_view reply, const TopicCommandOptions& options) {
  std::string_view words = protocol::take_until(reply, '\n');
  while (!reply.empty()) print_error(std::string(protocol::take_until(reply, '\n')));
  std::string checkpoint(protocol::take_word(words));
  std::string prepended;
  std::string records;
  std::string offsets;
  std::string until;
  std::string counted;
  for (auto word = protocol::take_word(words); !word.empty(); word = protocol::take_word(words)) {
    if (word == "transactional") {
      counted = "\nThe count includes aborted records, and the markers that end transactions.";
    }
    if (word == "partial") checkpoint += " partial";
    if (word.starts_with("prepended=")) prepended = word.substr(word.find('=') + 1);
    if (word.starts_with("until=")) until = word.substr(word.find('=') + 1);
    if (word.starts_with("records=")) records = word.substr(word.find('=') + 1);
    if (word.starts_with("offsets=")) offsets = word.substr(word.find('=') + 1);
  }
  const std::string& name = options.new_name.empty() ? options.topic : options.new_name;
  Change change{.subject = "topic " + name, .values = {{"restored", "", checkpoint}}};
  if (!prepended.empty()) change.values.push_back({"prepended", "", prepended});
  if (!until.empty()) change.values.push_back({"until", "", until});
  if (!records.empty()) change.values.push_back({"records", "", records});
  if (!offsets.empty()) change.values.push_back({"offsets", "", offsets});
  if (options.json) return print_change(change, true);
  if (checkpoint == "cancelled") {
    return print_reply("The deletion had not finished, and is cancelled. No record was deleted.");
  }
  std::string size;
  if (!records.empty()) size = fmt::format("\n{} has {} records", name, records);
  if (!offsets.empty()) size = fmt::format("\n{} has what compaction has left of {} records", name, offsets);
  if (!until.empty()) checkpoint += ", with the later records up to " + until;
  if (prepended.empty()) return print_reply("restored as of " + checkpoint + size + counted);
  return print_reply(fmt::format("restored {} records at the start of {}, which keeps all its later ones{}", prepended,
                                 name, counted));
}

ExitStatus restore(client::Connection& connection, const TopicCommandOptions& options) {
  constexpr auto kBucketTime = std::chrono::minutes(2);
  const std::string typed = options.at.starts_with('-') ? parse_position(options.at).value_or(options.at) : options.at;
  const auto at_ms = protocol::parse_typed_time(typed.empty() ? "latest" : typed);
  if (!at_ms) return report(ExitStatus::kUsage, "--at: " + at_ms.error().detail);
  const Result<std::string> settings = setting_words(options);
  if (!settings) return report(ExitStatus::kUsage, settings.error().detail);
  const auto ask_with = [&](std::string_view time_word) {
    const std::string at = options.at.empty() ? "" : fmt::format(" {}={}", time_word, *at_ms);
    const std::string as = options.new_name.empty() ? "" : " as=" + options.new_name;
    const std::string later = options.with_later_records ? " with_later_records=1" : "";
    return ask(connection, "RESTORE " + options.topic + at + as + later + *settings, kBucketTime);
  };
  auto reply = ask_with(protocol::is_checkpoint_name(options.at) ? "checkpoint" : "at");
  const bool is_old_server = !reply && reply.error().text.contains("'checkpoint' is not known");
  if (is_old_server) reply = ask_with("at");
  if (!reply) return report(reply.error(), RequestKind::kOther, options.topic);
  const ExitStatus printed = print_restored(*reply, options);
  const bool may_have_newer = options.with_later_records && !options.new_name.empty() && !options.json &&
                              printed == ExitStatus::kOk && ask(connection, "DESCRIBE " + options.topic);
  if (!may_have_newer) return printed;
  return print_text(fmt::format(
      "What {} has got since then is not in the copy. For that, run walrus-cli bucket checkpoint, and restore again.\n",
      options.topic));
}

ExitStatus recover(client::Connection& connection, const std::string& partition, bool as_json) {
  const auto reply = ask(connection, fmt::format("RECOVER {} lose-data", partition));
  if (!reply) return report(reply.error(), RequestKind::kOther, partition);
  if (const std::uint32_t count = count_partitions(connection, partition).value_or(1); count > 1) {
    std::cerr << fmt::format("Only partition 0 of {} was recovered. The others are named {}#1 and so on.\n", count,
                             partition);
  }
  return as_json ? print_json({{"recovered", partition}}) : print_reply("OK");
}

}  // namespace

ExitStatus run_topic(client::Connection& connection, const TopicCommandOptions& options) {
  const Result<std::string> words = request_words(options.options);
  if (!words) return report(ExitStatus::kUsage, words.error().detail);
  using Action = TopicCommandOptions::Action;
  switch (options.action) {
    case Action::kList:
      return list_topics(connection, options.json);
    case Action::kDescribe:
      return describe_topic(connection, options);
    case Action::kCreate:
      return create(connection, options, *words);
    case Action::kAlter:
      if (words->empty()) {
        return report(ExitStatus::kUsage, "say what is to change, as in retention.ms=7d or --partitions 6");
      }
      return alter(connection, options, *words);
    case Action::kDefaults:
      return words->empty() ? list_defaults(connection, options.json) : alter(connection, options, *words);
    case Action::kTrim:
      return trim_topic(connection, options);
    case Action::kRestore:
      return restore(connection, options);
    case Action::kRecover:
      return recover(connection, options.topic, options.json);
    case Action::kDelete:
      return remove(connection, options);
  }
  return ExitStatus::kUsage;
}

}  // namespace walrus::cli
