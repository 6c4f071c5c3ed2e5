#include "cli/topic_command.h"

#include <fmt/core.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <charconv>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <string_view>
#include <unistd.h>

#include "base/text_encoding.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "client/answer.h"
#include "protocol/typed_position.h"

namespace walrus::cli {
namespace {

using Json = nlohmann::json;

std::string cell(const Json& value) {
  if (value.is_null()) return "-";
  return value.is_string() ? value.get<std::string>() : value.dump();
}

TableRow row_of(const Json& object, std::initializer_list<const char*> fields) {
  TableRow row;
  for (const char* field : fields) row.push_back(cell(object.value(field, Json())));
  return row;
}

ExitStatus list(client::Connection& connection, bool as_json) {
  std::vector<TableRow> rows{{"TOPIC", "SEGMENTS", "REPLICAS", "LEADER", "START", "SEALED UP TO", "SEALED BYTES"}};
  const auto all = all_topics(connection);
  if (!all) return report(all.error(), RequestKind::kOther, {});
  for (const Json& topic : *all) {
    rows.push_back(row_of(
        topic, {"topic", "segments", "replicas", "leader_node", "start_offset", "sealed_end_offset", "sealed_bytes"}));
    if (const Json up = topic.value("copies_up", Json()); !up.is_null() && up < topic.value("replicas", Json())) {
      rows.back()[2] = cell(up) + " of " + rows.back()[2];
    }
  }
  return print_text(as_json ? all->dump() + "\n" : table_text(rows));
}

/// A table of the partitions whose readers wait for a transaction. The table ends at the first partition whose leader
/// does not reply.
std::string held_back_table(client::Connection& connection, const std::string& description) {
  const Json topic = Json::parse(description, nullptr, false);
  if (!topic.contains("partitions_in_transactions")) return {};
  std::vector<TableRow> rows{{"PARTITION", "LAST STABLE OFFSET", "HELD BACK BY"}};
  for (const Json& name : topic["partitions_in_transactions"]) {
    const Json state = Json::parse(ask(connection, "STATE " + cell(name)).value_or(""), nullptr, false);
    if (!state.is_object()) {
      rows.push_back({cell(name), "unknown", "-"});
      break;
    }
    if (!state.contains("last_stable_offset")) continue;
    rows.push_back(
        {cell(name), cell(state["last_stable_offset"]), printable(cell(state.value("held_back_by", Json())))});
  }
  return rows.size() > 1 ? "\n" + table_text(rows) : "";
}

/// The rows of SETTINGS or DEFAULTS.
std::string settings_table(const Json& settings, bool all) {
  std::vector<TableRow> rows{{"SETTING", "VALUE", "SOURCE"}};
  for (const Json& setting : settings) {
    if (all || setting.value("source", "") != "default") rows.push_back(row_of(setting, {"name", "value", "source"}));
  }
  return rows.size() > 1 ? table_text(rows) : "All settings have their built-in defaults.\n";
}

ExitStatus describe(client::Connection& connection, const TopicCommandOptions& options) {
  const auto reply = ask(connection, "DESCRIBE " + options.topic);
  if (!reply) return report(reply.error(), RequestKind::kOther, options.topic);
  auto description = nlohmann::ordered_json::parse(*reply, nullptr, false);
  if (!description.is_object()) return print_reply(*reply);
  const auto listed = ask(connection, "SETTINGS " + description.value("topic", options.topic));
  const Json settings = Json::parse(listed.value_or(""), nullptr, false);
  if (options.json) {
    if (settings.contains("settings")) description["settings"] = settings["settings"];
    return print_reply(description.dump());
  }
  const std::string table = settings.contains("settings") ? settings_table(settings["settings"], options.all)
                                                          : fmt::format("Its settings are not shown: {}.\n",
                                                                        listed ? "no list" : listed.error().text);
  return print_text(topic_description(*reply) + held_back_table(connection, *reply) + "\n" + table);
}

/// On a terminal the name has to be typed again; otherwise --yes is required.
bool is_confirmed(client::Connection& connection, const TopicCommandOptions& options) {
  if (options.preview.yes) return true;
  if (::isatty(STDIN_FILENO) == 0) return false;
  announce_deletions(connection, "DELETE " + options.topic);
  std::cerr << "This deletes every record of '" << options.topic << "' in the cluster at " << connection.address()
            << ". Type its name to go on: ";
  std::string typed;
  return std::getline(std::cin, typed) && typed == options.topic;
}

ExitStatus change(client::Connection& connection, const std::string& request, const std::string& topic) {
  const auto reply = ask(connection, request);
  if (!reply) return report(reply.error(), RequestKind::kOther, topic);
  return print_text(reply->empty() ? "OK\n" : *reply + "\n");
}

ExitStatus change_if_confirmed(client::Connection& connection, const std::string& request,
                               const TopicCommandOptions& options) {
  const auto ended = confirm_deletions(connection, request, options.preview, options.topic);
  return ended ? *ended : change(connection, request, options.topic);
}

ExitStatus create(client::Connection& connection, const std::string& words, const std::string& topic) {
  const auto reply = ask(connection, "CREATE " + words);
  const bool is_old_server = !reply && reply.error().text.starts_with("unknown command");
  if (is_old_server) return change(connection, "REGISTER " + words, topic);
  return reply ? print_text("OK\n") : report(reply.error(), RequestKind::kOther, topic);
}

ExitStatus remove(client::Connection& connection, const TopicCommandOptions& options) {
  const std::string request = "DELETE " + options.topic + (options.skips_backup ? " no-backup" : "");
  if (options.skips_backup) std::cerr << "Records that no checkpoint has yet cannot be restored afterwards.\n";
  if (options.preview.dry_run) return change_if_confirmed(connection, request, options);
  if (is_confirmed(connection, options)) return change(connection, request, options.topic);
  return report(ExitStatus::kUsage, "nothing was deleted: say --yes when it is meant");
}

ExitStatus list_defaults(client::Connection& connection, bool as_json) {
  const auto reply = ask(connection, "DEFAULTS");
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json listed = Json::parse(*reply, nullptr, false);
  return as_json || !listed.contains("settings") ? print_reply(*reply)
                                                 : print_text(settings_table(listed["settings"], true));
}

/// A time in the future is a mistake: it would delete all sealed segments.
bool is_in_the_future(std::string_view position) {
  constexpr auto kMaxClockSkew = std::chrono::minutes(1);
  std::int64_t milliseconds = 0;
  if (!position.starts_with('@')) return false;
  std::from_chars(position.data() + 1, position.data() + position.size(), milliseconds);
  const auto limit = std::chrono::system_clock::now() + kMaxClockSkew;
  return milliseconds > std::chrono::floor<std::chrono::milliseconds>(limit).time_since_epoch().count();
}

void note_other_partitions(client::Connection& connection, const std::string& name, std::string_view what_happened) {
  if (name.contains('#')) return;
  const Json topic = Json::parse(ask(connection, "DESCRIBE " + name).value_or(""), nullptr, false);
  if (!topic.contains("partitions")) return;
  std::cerr << fmt::format("Only partition 0 of {} was {}. The others are named {}#1 and so on.\n",
                           cell(topic["partitions"]), what_happened, name);
}

ExitStatus restore(client::Connection& connection, const TopicCommandOptions& options) {
  constexpr auto kBucketTime = std::chrono::minutes(2);
  const auto at_ms = protocol::parse_typed_time(options.at.empty() ? "latest" : options.at);
  if (!at_ms) return report(ExitStatus::kUsage, "--at: " + at_ms.error().detail);
  const std::string at = options.at.empty() ? "" : fmt::format(" at={}", *at_ms);
  const std::string as = options.new_name.empty() ? "" : " as=" + options.new_name;
  const auto reply = ask(connection, "RESTORE " + options.topic + at + as, kBucketTime);
  if (!reply) return report(reply.error(), RequestKind::kOther, options.topic);
  if (*reply == "cancelled")
    return print_text("The deletion had not finished, and is cancelled. No record was deleted.\n");
  const std::size_t mark = reply->find(" beyond-retention");
  const ExitStatus printed = print_text("restored as of " + reply->substr(0, mark) + "\n");
  if (mark != std::string::npos) {
    print_error(fmt::format(
        "the retention of {0} is likely to delete the oldest restored records again. To keep them, raise it "
        "with walrus-cli topic alter {0}, and restore once more",
        options.new_name.empty() ? options.topic : options.new_name));
  }
  return printed;
}

ExitStatus trim(client::Connection& connection, const TopicCommandOptions& options) {
  if (is_in_the_future(options.before)) {
    return report(ExitStatus::kUsage,
                  "nothing was trimmed: that time lies in the future; say latest when every sealed segment is to go");
  }
  std::string offset = options.before;
  if (offset.find_first_not_of("0123456789") != std::string::npos) {
    const auto found =
        client::records_of(connection.call(fmt::format("FETCH {} {} max=1 bytes=1", options.topic, options.before)));
    if (!found) return report(found.error(), RequestKind::kOther, options.topic);
    offset = std::to_string(found->empty() ? found->next_offset() : (*found->begin()).offset);
  }
  const ExitStatus status = change_if_confirmed(connection, fmt::format("TRIM {} {}", options.topic, offset), options);
  if (status == ExitStatus::kOk && !options.preview.dry_run) {
    note_other_partitions(connection, options.topic, "trimmed");
  }
  return status;
}

ExitStatus recover(client::Connection& connection, const std::string& partition) {
  const ExitStatus status = change(connection, fmt::format("RECOVER {} lose-data", partition), partition);
  if (status == ExitStatus::kOk) note_other_partitions(connection, partition, "recovered");
  return status;
}

}  // namespace

client::Result<Json> all_topics(client::Connection& connection) {
  auto all = Json::array();
  for (bool more = true; more;) {
    const auto reply =
        ask(connection, all.empty() ? "TOPICS" : "TOPICS after=" + all.back().value("topic", std::string()));
    if (!reply) return std::unexpected(reply.error());
    const Json page = Json::parse(*reply, nullptr, false);
    const Json topics = page.is_object() ? page.value("topics", Json::array()) : Json::array();
    for (const Json& topic : topics) all.push_back(topic);
    more = !topics.empty() && page.value("more", false);
  }
  return all;
}

std::string topic_description(const std::string& json) {
  const Json topic = Json::parse(json, nullptr, false);
  if (!topic.is_object() || !topic.contains("segments") || !topic.contains("options")) return json + "\n";
  std::string text =
      fmt::format("{} (id {})\n", cell(topic.value("topic", Json())), cell(topic.value("topic_id", Json())));
  for (const auto& [name, value] : topic["options"].items()) text += fmt::format("  {:<18} {}\n", name, cell(value));
  text += fmt::format("  {:<18} {}\n  {:<18} {}\n", "start_offset", cell(topic.value("start_offset", Json())),
                      "committed_cursor", cell(topic.value("committed_cursor", Json())));
  const Json compaction = topic.value("compaction", Json::object());
  for (const auto& [name, value] : compaction.items()) text += fmt::format("  {:<18} {}\n", name, cell(value));
  if (topic.contains("partitions")) {
    text += fmt::format("  {:<18} {}, led by {}\n", "partitions", cell(topic["partitions"]),
                        cell(topic.value("partition_leaders", Json())));
  }
  if (topic.contains("being_deleted")) {
    text += "  It takes no more writes, and is deleted when the bucket has its records. topic restore cancels that.\n";
  }
  text += '\n';
  std::vector<TableRow> rows{{"SEGMENT", "STATE", "FROM", "TO", "LEADER", "REPLICAS", "EPOCH", "BYTES"}};
  for (const Json& segment : topic["segments"]) {
    rows.push_back(row_of(
        segment, {"segment_id", "state", "base_offset", "end_offset", "leader_node", "replicas", "epoch", "bytes"}));
    if (segment.contains("cleaned_id")) rows.back()[1] = "cleaned";
  }
  return text + table_text(rows);
}

ExitStatus run_topic(client::Connection& connection, const TopicCommandOptions& options) {
  for (const std::string& option : options.options) {
    if (option.contains('=')) continue;
    return report(ExitStatus::kUsage, fmt::format("the option '{}' is not NAME=VALUE", option));
  }
  using Action = TopicCommandOptions::Action;
  const std::string words =
      fmt::format("{}{}{}", options.topic, options.options.empty() ? "" : " ", fmt::join(options.options, " "));
  switch (options.action) {
    case Action::kList:
      return list(connection, options.json);
    case Action::kDescribe:
      return describe(connection, options);
    case Action::kCreate:
      return create(connection, words, options.topic);
    case Action::kAlter:
      return change_if_confirmed(connection, "ALTER " + words, options);
    case Action::kDefaults:
      if (options.options.empty()) return list_defaults(connection, options.json);
      return change_if_confirmed(connection, "DEFAULTS" + words, options);
    case Action::kTrim:
      return trim(connection, options);
    case Action::kRestore:
      return restore(connection, options);
    case Action::kRecover:
      return recover(connection, options.topic);
    case Action::kDelete:
      return remove(connection, options);
  }
  return ExitStatus::kUsage;
}

}  // namespace walrus::cli
