#include "cli/group_command.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <unistd.h>
#include <vector>

#include "base/standard_streams.h"
#include "base/text_encoding.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/group_across_topics.h"
#include "cli/one_off.h"
#include "cli/question.h"
#include "cli/table.h"
#include "cli/topic_listing.h"
#include "protocol/name_word.h"
#include "walrus/client/partitions.h"

namespace walrus::cli {
namespace {

std::string no_such_group(const GroupCommandOptions& options) {
  return fmt::format("no group {0} reads {1}; all of them: walrus-cli group list {1}", printable(options.group),
                     options.topic);
}

ExitStatus describe(const std::string& json, const GroupCommandOptions& options) {
  const OrderedJson groups = OrderedJson::parse(json, nullptr, false);
  std::string lines;
  for (const OrderedJson& group : groups.is_array() ? groups : OrderedJson::array()) {
    if (!group.is_object() || group.value("group", std::string()) != options.group) continue;
    lines += group.dump() + "\n";
  }
  if (!lines.empty()) return print_text(options.json ? lines : group_table(json, options.group));
  return report(ExitStatus::kRefused, no_such_group(options));
}

/// Every topic has GET's cursor. Its lag means nothing while it has not moved in any partition.
std::string without_unused_shared_cursor(const std::string& json) {
  const OrderedJson groups = OrderedJson::parse(json, nullptr, false);
  if (!groups.is_array()) return json;
  OrderedJson others = OrderedJson::array();
  for (const OrderedJson& group : groups) {
    if (cell_of(group, "group") != "_shared") {
      others.push_back(group);
    } else if (cell_of(group, "offset") != "0") {
      return json;
    }
  }
  return json_line(others);
}

ExitStatus show(const std::string& json, const GroupCommandOptions& options) {
  if (!options.group.empty()) return describe(json, options);
  if (options.json) return print_text(json + "\n");
  return print_text(group_table(::isatty(STDOUT_FILENO) == 1 ? without_unused_shared_cursor(json) : json));
}

struct Kinds {
  bool cursor = false;  ///< or a work queue
  bool kafka = false;
  bool is_unknown = false;
  bool are_twins = false;  ///< one partition has both

  bool any() const { return cursor || kafka || is_unknown; }
};

/// What has the group's name, in any partition. SEEK and FORGET also accept a name that is misspelt.
Kinds find_kinds(client::Connection& connection, const GroupCommandOptions& options, std::uint32_t partitions) {
  Kinds found;
  for (std::uint32_t partition = 0; partition < partitions; ++partition) {
    const auto reply = ask(connection, "CURSORS " + client::partition_name(options.topic, partition));
    if (!reply) return {.is_unknown = true};  // the next request reports what is wrong
    bool has_cursor = false;
    bool has_kafka = false;
    for (const OrderedJson& group : OrderedJson::parse(*reply, nullptr, false)) {
      if (!group.is_object() || group.value("group", std::string()) != options.group) continue;
      (group.contains("kind") ? has_kafka : has_cursor) = true;
    }
    found.cursor = found.cursor || has_cursor;
    found.kafka = found.kafka || has_kafka;
    found.are_twins = found.are_twins || (has_cursor && has_kafka);
  }
  return found;
}

std::string twins_note(std::string_view group) {
  return fmt::format(
      "{} is both a cursor and a group of Kafka clients. Choose one with --kind cursor or --kind kafka; "
      "walrus-cli group delete removes the one that nobody uses",
      group);
}

std::string kind_option(const GroupCommandOptions& options) {
  return options.kind.empty() ? "" : " kind=" + options.kind;
}

/// Moves the group in every partition; a time means another offset in each.
ExitStatus seek(client::Connection& connection, const GroupCommandOptions& options, std::uint32_t partitions) {
  const Kinds kinds = find_kinds(connection, options, partitions);
  if (kinds.are_twins && options.kind.empty()) return report(ExitStatus::kRefused, twins_note(options.group));
  std::vector<TableRow> rows{{"PARTITION", "OFFSET"}};
  for (std::uint32_t partition = 0; partition < partitions; ++partition) {
    const std::string name = client::partition_name(options.topic, partition);
    const auto reply = ask(connection, fmt::format("SEEK {} {} {}{}", name, protocol::name_word(options.group),
                                                   options.position, kind_option(options)));
    if (!reply) return report(reply.error(), RequestKind::kOther, name);
    if (options.position.find_first_not_of("0123456789") == std::string::npos && *reply != options.position) {
      print_stderr("{} begins at offset {}, so the group was moved there\n", name, *reply);
    }
    if (!kinds.any() && partition == 0) {
      print_stderr("no group {} read {}, so it was created\n", options.group, options.topic);
    }
    if (partitions == 1) return print_text(*reply + "\n");
    rows.push_back({fmt::format("{}", partition), *reply});
  }
  return print_text(table_text(rows));
}

ExitStatus forget(client::Connection& connection, const GroupCommandOptions& options, std::uint32_t partitions) {
  const Kinds kinds = find_kinds(connection, options, partitions);
  if (kinds.are_twins && options.kind.empty()) return report(ExitStatus::kRefused, twins_note(options.group));
  if (!options.yes && kinds.any() && is_interactive() &&
      !agrees_to(connection, printable(fmt::format("Delete the group {}, with its offsets for {},", options.group,
                                                   options.topic)))) {
    return report(ExitStatus::kRefused, "nothing was deleted");
  }
  for (std::uint32_t partition = 0; partition < partitions; ++partition) {
    const std::string name = client::partition_name(options.topic, partition);
    const auto reply =
        ask(connection, fmt::format("FORGET {} {}{}", name, protocol::name_word(options.group), kind_option(options)));
    if (!reply) return report(reply.error(), RequestKind::kOther, name);
  }
  const bool existed = options.kind.empty() ? kinds.any() : options.kind == "kafka" ? kinds.kafka : kinds.cursor;
  if (existed) {
    return print_change({Change::Kind::kDeleted, fmt::format("group {} in {}", options.group, options.topic)},
                        options.json, "OK");
  }
  return report(options.if_exists ? ExitStatus::kOk : ExitStatus::kRefused,
                "nothing was deleted: " + no_such_group(options));
}

std::string kind_of(const OrderedJson& group) { return group.value("type", group.value("kind", std::string("text"))); }
/// Tables say "cursor", as metrics and the console do. JSON keeps the older word, "text".
std::string shown_kind(const std::string& kind) { return kind == "text" ? "cursor" : kind; }

constexpr const char* kNoOffsetNote =
    "\n* includes all records of partitions in which the group has not committed yet\n";

std::string inactive_mark(const OrderedJson& group) { return group.value("inactive", false) ? " (inactive)" : ""; }

/// A cursor or work queue arises in a partition at its first use there, and then reads from the start. Adds the rows
/// that it lacks to `listings`, which are the replies to CURSORS for the topic's partitions.
client::Result<void> add_unread_partitions(client::Connection& connection, const std::string& topic,
                                           std::vector<OrderedJson>& listings) {
  std::map<std::string, std::string> kinds;
  for (const OrderedJson& listing : listings) {
    for (const OrderedJson& group : listing) {
      if (group.contains("kind")) continue;
      std::string& kind = kinds[group.value("group", std::string())];
      if (kind.empty() || kind == "text" || kind_of(group) == "share") kind = kind_of(group);
    }
  }
  std::erase_if(kinds, [](const auto& one) { return one.second == "share"; });  // it chooses its start itself
  for (std::uint32_t partition = 0; partition < listings.size(); ++partition) {
    OrderedJson& listing = listings[partition];
    auto missing = kinds;
    for (const OrderedJson& group : listing) {
      if (!group.contains("kind")) missing.erase(group.value("group", std::string()));
    }
    if (missing.empty() || listing.empty()) continue;
    const auto described = ask_json(connection, "DESCRIBE " + client::partition_name(topic, partition));
    if (!described) return std::unexpected(described.error());
    const auto end = listing.front().value("end", std::uint64_t{0});
    const std::uint64_t start = std::min(end, described->value("start_offset", std::uint64_t{0}));
    for (const auto& [name, kind] : missing) {
      listing.push_back({{"group", name}, {"offset", start}, {"committed", start}, {"end", end}, {"lag", end - start}});
      if (kind != "text") listing.back()["type"] = kind;
      listing.back()["has_offset"] = false;
    }
  }
  return {};
}

/// Appends the groups of each partition to `listings`, up to the first failure.
client::Result<void> list_partitions(client::Connection& connection, const std::string& topic, std::uint32_t partitions,
                                     std::vector<OrderedJson>& listings) {
  for (std::uint32_t partition = 0; partition < partitions; ++partition) {
    auto listing = ask_json(connection, "CURSORS " + client::partition_name(topic, partition));
    if (!listing && listing.error().kind == client::ErrorKind::kServer && listing.error().may_retry()) {
      listing.error().text += fmt::format(" ({}), so the lags in this topic are incomplete",
                                          partitions > 1 ? fmt::format("partition {} of {}", partition, topic) : topic);
    }
    if (!listing) return std::unexpected(listing.error());
    listings.push_back(std::move(*listing));
  }
  return add_unread_partitions(connection, topic, listings);
}

/// One row for each group and topic, with the lag in all partitions.
ExitStatus list_all(client::Connection& connection, bool as_json) {
  const auto topics = all_topics(connection);
  if (!topics) return report(topics.error(), RequestKind::kOther, {});
  ExitStatus status = ExitStatus::kOk;
  std::map<std::tuple<std::string, std::string, std::string>, OrderedJson> sums;
  for (const auto& described : *topics) {
    const std::string topic = described.value("topic", std::string());
    std::vector<OrderedJson> listings;
    if (const auto listed = list_partitions(connection, topic, described.value("partitions", 1U), listings); !listed) {
      status = report(listed.error(), RequestKind::kOther, topic);
      if (status != ExitStatus::kRefused) return status;
    }
    for (const OrderedJson& listing : listings) {
      for (const OrderedJson& group : listing) {
        const std::string name = group.value("group", std::string());
        if (name == "_shared") continue;  // every topic has GET's cursor
        OrderedJson& sum = sums[{name, topic, kind_of(group)}];
        if (sum.is_null()) sum = {{"group", name}, {"topic", topic}, {"kind", kind_of(group)}};
        if (group.contains("members")) {
          sum["members"] = group["members"];
          sum["inactive"] = sum.value("inactive", true) && group.value("inactive", false);
        }
        sum["lag"] = sum.value("lag", std::uint64_t{0}) + group.value("lag", std::uint64_t{0});
        if (group.value("has_offset", true)) continue;
        sum["partitions_without_offset"] = sum.value("partitions_without_offset", 0U) + 1;
      }
    }
  }
  std::vector<TableRow> rows{{"GROUP", "TOPIC", "KIND", "MEMBERS", "LAG"}};
  OrderedJson all = OrderedJson::array();
  std::string note;
  for (const auto& [key, sum] : sums) {
    const auto& [name, topic, kind] = key;
    const bool lacks_offsets = sum.contains("partitions_without_offset");
    if (lacks_offsets) note = kNoOffsetNote;
    rows.push_back({name, topic, shown_kind(kind), sum.contains("members") ? sum["members"].dump() : "-",
                    sum["lag"].dump() + (lacks_offsets ? "*" : "") + inactive_mark(sum)});
    all.push_back(sum);
    if (kind != "text" && kind != "queue") continue;
    if (sums.contains({name, topic, "kafka"}) || sums.contains({name, topic, "consumer"})) {
      print_stderr("In {}, {}.\n", printable(topic), printable(twins_note(name)));
    }
  }
  const ExitStatus printed = print_text(as_json ? all.dump() + "\n" : table_text(rows) + note);
  return status == ExitStatus::kOk ? printed : status;
}

}  // namespace

std::string group_table(const std::string& json, const std::string& only) {
  const OrderedJson groups = OrderedJson::parse(json, nullptr, false);
  if (!groups.is_array()) return json + "\n";
  const bool any_of_kafka = std::ranges::any_of(
      groups, [](const OrderedJson& group) { return group.is_object() && group.contains("members"); });
  const bool partitioned = !groups.empty() && groups.front().is_object() && groups.front().contains("partition");
  std::vector<TableRow> rows{{"GROUP", "OFFSET", "COMMITTED", "END", "LAG"}};
  if (any_of_kafka) rows[0].insert(rows[0].begin() + 1, {"KIND", "MEMBERS"});
  if (partitioned) rows[0].insert(rows[0].begin() + 1, "PARTITION");
  for (const OrderedJson& group : groups) {
    if (!group.is_object()) return json + "\n";
    const std::string name = group.value("group", std::string());
    if (!only.empty() && name != only) continue;
    TableRow row{name};
    if (partitioned) row.push_back(group.value("partition", OrderedJson(0)).dump());
    if (any_of_kafka) {
      row.push_back(shown_kind(kind_of(group)));
      row.push_back(group.contains("members") ? group["members"].dump() : "-");
    }
    const auto number = [&](const char* field) { return std::to_string(group.value(field, std::uint64_t{0})); };
    for (const char* field : {"offset", "committed"}) {
      row.push_back(group.value("has_offset", true) ? number(field) : "-");
    }
    row.insert(row.end(), {number("end"), number("lag") + inactive_mark(group)});
    rows.push_back(std::move(row));
  }
  return table_text(rows);
}

ExitStatus run_group(client::Connection& connection, const GroupCommandOptions& options) {
  if (options.is_across_topics) return run_group_across_topics(connection, options);
  if (options.topic.empty()) return list_all(connection, options.json);
  const auto partitions = count_partitions(connection, options.topic);
  if (!partitions) return report(partitions.error(), RequestKind::kOther, options.topic);
  switch (options.action) {
    case GroupCommandOptions::Action::kSeek:
      return seek(connection, options, *partitions);
    case GroupCommandOptions::Action::kDelete:
      return forget(connection, options, *partitions);
    default:
      break;
  }
  std::vector<OrderedJson> listings;
  const auto listed = list_partitions(connection, options.topic, *partitions, listings);
  if (!listed) return report(listed.error(), RequestKind::kOther, options.topic);
  if (*partitions == 1) return show(json_line(listings.front()), options);
  std::multimap<std::string, OrderedJson> by_name;
  for (std::uint32_t partition = 0; partition < *partitions; ++partition) {
    for (OrderedJson& group : listings[partition]) {
      group["partition"] = partition;
      by_name.emplace(group.value("group", std::string()), std::move(group));
    }
  }
  OrderedJson groups = OrderedJson::array();
  for (auto& [name, group] : by_name) groups.push_back(std::move(group));
  return show(groups.dump(), options);
}

}  // namespace walrus::cli
