#include "cli/group_across_topics.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/changes.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/progress.h"
#include "cli/question.h"
#include "cli/table.h"

namespace walrus::cli {
namespace {

using GroupTopics = std::vector<std::pair<std::string, OrderedJson>>;  // the JSON is null where the group is new

OrderedJson kind_parameter(const GroupCommandOptions& options) {
  return options.kind.empty() ? OrderedJson::object() : OrderedJson{{"kind", options.kind}};
}

struct FoundGroup {
  GroupTopics topics;
  bool is_whole_kafka_group = false;  ///< a group of Kafka clients is meant, and not only some of its topics
};

client::Result<FoundGroup> read_group(client::Connection& connection, const GroupCommandOptions& options) {
  FoundGroup found;
  std::vector<std::string> names = options.topics;
  if (names.empty()) {
    const auto listed = call_api(connection, "GET", api_path({"groups", options.group}));
    if (!listed && !is_not_found(listed.error())) return std::unexpected(listed.error());
    if (listed) names = listed->at("topics");
    found.is_whole_kafka_group = listed && listed->value("is_kafka", false) && options.kind != "cursor";
  }
  for (const std::string& name : names) {
    auto group =
        call_api(connection, "GET", api_path({"topics", name, "groups", options.group}), kind_parameter(options));
    if (!group && !group.error().text.starts_with("not found")) return std::unexpected(group.error());
    const bool is_created = options.action == GroupCommandOptions::Action::kSeek && !options.topics.empty();
    if (group || is_created) found.topics.emplace_back(name, std::move(group).value_or(OrderedJson()));
  }
  return found;
}

std::string members_table(const GroupTopics& topics) {
  std::map<TableRow, std::string> assignments;
  for (const auto& [topic, group] : topics) {
    for (const OrderedJson& member : group.value("assignments", OrderedJson::array())) {
      std::string& text = assignments[{cell_of(member, "client_id"), cell_of(member, "host"), cell_of(member, "id")}];
      if (!member.at("partitions").empty()) {
        text += fmt::format("{}{}:{}", text.empty() ? "" : " ", topic, cell_of(member, "partitions"));
      }
    }
  }
  std::vector<TableRow> rows{{"CLIENT ID", "HOST", "MEMBER ID", "ASSIGNED"}};
  for (const auto& [member, assigned] : assignments) {
    rows.emplace_back(member).push_back(assigned.empty() ? "-" : assigned);
  }
  return rows.size() > 1 ? "\n" + table_text(rows) : "";
}

bool is_inactive(const OrderedJson& group) { return group.value("inactive", false); }

ExitStatus describe_group(const GroupTopics& topics, const GroupCommandOptions& options) {
  OrderedJson json{{"group", options.group}, {"lag_records", 0}, {"topics", OrderedJson::array()}};
  std::vector<TableRow> rows{{"TOPIC", "PARTITION", "OFFSET", "END", "LAG"}};
  std::uint64_t lag = 0;
  for (const auto& [topic, group] : topics) {
    json["topics"].push_back(group);
    lag += group.at("lag_records").get<std::uint64_t>();
    for (const OrderedJson& one : group.at("partitions")) {
      rows.push_back({topic, cell_of(one, "partition"), one.value("has_offset", true) ? cell_of(one, "offset") : "-",
                      cell_of(one, "end"), cell_of(one, "lag_records") + (is_inactive(group) ? " (inactive)" : "")});
    }
    if (!group.at("unanswered_partitions").empty()) {
      print_error(fmt::format("these partitions of {} have not answered, and their lag is missing: {}", topic,
                              cell_of(group, "unanswered_partitions")));
    }
  }
  json["lag_records"] = lag;
  if (options.json) return print_json(json);
  // A cursor of the same name in another topic does not hide the state and the members.
  const auto of_kafka = std::ranges::find_if(topics, [](const auto& one) { return one.second.contains("members"); });
  const OrderedJson& first = (of_kafka != topics.end() ? *of_kafka : topics.front()).second;
  const bool is_all_inactive = std::ranges::all_of(topics, is_inactive, &GroupTopics::value_type::second);
  return print_text(table_text({{"group", options.group},
                                {"kind", first.value("type", "classic") == "classic" ? cell_of(first, "kind")
                                                                                     : cell_of(first, "type")},
                                {"state", cell_of(first, "state") + (is_all_inactive ? " (inactive)" : "")},
                                {"members", cell_of(first, "members")},
                                {"lag", std::to_string(lag)}}) +
                    "\n" + table_text(rows) + members_table(topics));
}

/// "0:12,1:40": the group's offsets, moved by `shift`, but not past the ends.
std::string shifted_offsets(const OrderedJson& group, std::int64_t shift) {
  std::string offsets;
  for (const OrderedJson& one : group.at("partitions")) {
    if (!one.value("has_offset", true)) continue;
    const auto offset = one.at("offset").get<std::int64_t>();
    const std::int64_t moved =
        offset + std::clamp(shift, -offset, std::max<std::int64_t>(one.at("end").get<std::int64_t>() - offset, 0));
    offsets += fmt::format("{}{}:{}", offsets.empty() ? "" : ",", cell_of(one, "partition"), moved);
  }
  return offsets;
}

/// Of the group's JSON in one topic. For a partition without an offset, that JSON has the partition's start.
bool has_offset_in(const OrderedJson& group, const OrderedJson& partition) {
  return !group.is_null() && std::ranges::any_of(group.at("partitions"), [&](const OrderedJson& one) {
    return one.at("partition") == partition && one.value("has_offset", true);
  });
}

/// Why the group cannot be shifted in the topic; empty if it can. Where a consumer without an offset begins is up to
/// its auto.offset.reset.
std::string shift_refusal(const GroupTopics::value_type& topic, const GroupCommandOptions& options) {
  const auto& [name, group] = topic;
  if (group.is_null()) return fmt::format("the group has no offsets in {} to shift. Give it some with --to", name);
  for (const OrderedJson& one : group.at("partitions")) {
    if (one.value("has_offset", true) || (options.partition && one.at("partition") != *options.partition)) continue;
    return fmt::format("the group has no offset in partition {} of {} to shift. Give it one with --to{}",
                       cell_of(one, "partition"), name,
                       options.partition ? "" : ", or shift another one with --partition");
  }
  return {};
}

client::Result<OrderedJson> reset_in_topic(client::Connection& connection, const GroupCommandOptions& options,
                                           const GroupTopics::value_type& topic, bool dry_run) {
  OrderedJson parameters = kind_parameter(options);
  parameters["to"] = options.shift ? shifted_offsets(topic.second, *options.shift) : options.position;
  parameters["dry_run"] = dry_run;
  if (options.partition) parameters["partition"] = *options.partition;
  const std::string path = api_path({"topics", topic.first, "groups", options.group, "seek"});
  auto moved = call_api(connection, "POST", path, parameters);
  if (!moved && options.dry_run && moved.error().text.contains("stop its consumers")) {
    parameters["despite_members"] = true;  // only now, since a node of an earlier version refuses the parameter
    if (auto planned = call_api(connection, "POST", path, parameters)) moved = std::move(planned);
  }
  if (!moved) return moved;
  (*moved)["topic"] = topic.first;
  if (!topic.second.is_null()) moved->erase("creates");  // the node has looked only at the chosen partition
  for (OrderedJson& one : moved->at("partitions")) {
    if (!has_offset_in(topic.second, one.at("partition"))) one["has_offset"] = false;
  }
  return moved;
}

ExitStatus print_resets(const OrderedJson& resets, const GroupCommandOptions& options) {
  std::vector<TableRow> rows{{"TOPIC", "PARTITION", "OLD OFFSET", "NEW OFFSET"}};
  std::uint64_t again = 0;
  std::uint64_t skipped = 0;
  std::string created;
  std::size_t cut_short = 0;
  std::size_t first_offsets = 0;
  std::uint32_t members = 0;
  bool is_whole = true;
  for (const OrderedJson& reset : resets) {
    members = std::max(members, reset.value("members", 0U));
    again += reset.at("again").get<std::uint64_t>();
    skipped += reset.at("skipped").get<std::uint64_t>();
    if (reset.contains("creates")) {
      created += fmt::format("The group is new in {}.\n", printable(cell_of(reset, "topic")));
    }
    for (const OrderedJson& one : reset.at("partitions")) {
      is_whole = is_whole && !one.contains("problem");
      const bool had_offset = one.value("has_offset", true);
      if (!had_offset && !one.contains("problem")) ++first_offsets;
      if (!options.shift && one.contains("asked")) {
        print_error(fmt::format("{} is before the start of partition {}, which is {}", cell_of(one, "asked"),
                                cell_of(one, "partition"), cell_of(one, "to")));
      }
      if (options.shift && one.contains("to")) {
        cut_short += one.at("to").get<std::int64_t>() - one.at("from").get<std::int64_t>() != *options.shift ? 1U : 0U;
      }
      rows.push_back(
          {cell_of(reset, "topic"), cell_of(one, "partition"), had_offset ? cell_of(one, "from") : "-",
           one.contains("problem") ? "failed: " + cell_of(one.at("problem"), "detail") : cell_of(one, "to")});
    }
  }
  if (members > 0) {
    print_error(fmt::format("group {} has {} member{}: stop its consumers before the reset", printable(options.group),
                            members, members == 1 ? "" : "s"));
  }
  if (cut_short > 0) {
    print_error(fmt::format("partitions in which the shift stops at the start or the end: {}", cut_short));
  }
  if (first_offsets > 0) created += fmt::format("Partitions that get their first offset: {}.\n", first_offsets);
  const std::string effect =
      again + skipped + first_offsets == 0 && is_whole
          ? "No offset changes."
          : fmt::format("Records to be read again: {}. Records skipped: {}.", with_commas(again), with_commas(skipped));
  const ExitStatus printed =
      options.json ? print_json({{"group", options.group}, {"dry_run", options.dry_run}, {"topics", resets}})
                   : print_text(fmt::format("{}\n{}{}{}\n", table_text(rows), created, effect,
                                            options.dry_run ? " This was a dry run." : ""));
  return is_whole ? printed : ExitStatus::kRefused;
}

/// Tries all topics first, so that a mistake moves none.
ExitStatus reset_group(client::Connection& connection, const GroupTopics& topics, const GroupCommandOptions& options) {
  const bool is_of_one_topic = options.partition || options.position.find_first_of("0123456789") == 0;
  if (is_of_one_topic && topics.size() > 1) {
    return report(ExitStatus::kUsage, "a partition or an offset belongs to one topic: choose it with --topic");
  }
  for (const auto& topic : topics) {
    const std::string refusal = options.shift ? shift_refusal(topic, options) : "";
    if (!refusal.empty()) return report(ExitStatus::kRefused, refusal);
  }
  OrderedJson resets;
  for (const bool dry_run : {true, false}) {
    if (!dry_run && options.dry_run) break;
    resets = OrderedJson::array();
    for (const auto& topic : topics) {
      const auto moved = reset_in_topic(connection, options, topic, dry_run);
      if (!moved && !dry_run && !resets.empty()) print_resets(resets, options);
      if (!moved) return report(moved.error(), RequestKind::kOther, topic.first);
      resets.push_back(*moved);
    }
  }
  return print_resets(resets, options);
}

ExitStatus delete_group(client::Connection& connection, const FoundGroup& found, const GroupCommandOptions& options) {
  if (!options.yes && is_interactive() && (found.is_whole_kafka_group || !found.topics.empty())) {
    const std::string where =
        found.topics.size() == 1 ? found.topics.front().first : fmt::format("{} topics", found.topics.size());
    if (!agrees_to(connection,
                   printable(fmt::format("Delete the group {}, with its offsets for {},", options.group, where)))) {
      return report(ExitStatus::kRefused, "nothing was deleted");
    }
  }
  std::vector<Change> changes;
  for (const auto& [topic, group] : found.topics) {
    const auto deleted =
        call_api(connection, "DELETE", api_path({"topics", topic, "groups", options.group}), kind_parameter(options));
    if (!deleted || !deleted->is_null()) {
      if (!changes.empty()) print_changes(changes, options.json, {});
      return deleted ? report(ExitStatus::kRefused, "some partitions have failed: " + json_line(*deleted))
                     : report(deleted.error(), RequestKind::kOther, topic);
    }
    changes.push_back({Change::Kind::kDeleted, fmt::format("group {} in {}", options.group, topic)});
    if (const std::string offsets = shifted_offsets(group, 0); !offsets.empty()) {
      changes.back().values.push_back({"offsets", offsets, ""});
    }
  }
  if (found.is_whole_kafka_group) {
    const auto deleted = call_api(connection, "DELETE", api_path({"groups", options.group}));
    if (!deleted && !is_not_found(deleted.error())) {
      if (!changes.empty()) print_changes(changes, options.json, {});
      return report(deleted.error(), RequestKind::kOther, {});
    }
    if (deleted) changes.push_back({Change::Kind::kDeleted, "group " + options.group});
  }
  return print_changes(changes, options.json, "there is no such group");
}

ExitStatus run_in_topics(client::Connection& connection, const GroupCommandOptions& options) {
  using Action = GroupCommandOptions::Action;
  const auto found = read_group(connection, options);
  if (!found) return report(found.error(), RequestKind::kOther, {});
  const GroupTopics& topics = found->topics;
  if (topics.empty() && !options.if_exists && !(options.action == Action::kDelete && found->is_whole_kafka_group)) {
    return report(ExitStatus::kRefused,
                  fmt::format("no group {} reads {}. {}", printable(options.group),
                              options.topics.empty() ? "any topic that you may see" : "that topic",
                              options.action == Action::kSeek ? "To position a new group, give --topic"
                                                              : "All groups: walrus-cli group list"));
  }
  for (const auto& [topic, group] : topics) {
    if (!group.contains("has_twin") || !options.kind.empty()) continue;
    print_error(fmt::format(
        "in {}, a cursor and a group of Kafka clients have this name: choose with --kind cursor or --kind kafka",
        topic));
    if (options.action != Action::kDescribe) return ExitStatus::kRefused;
  }
  if (options.action == Action::kDescribe) return describe_group(topics, options);
  return options.action == Action::kSeek ? reset_group(connection, topics, options)
                                         : delete_group(connection, *found, options);
}

}  // namespace

ExitStatus run_group_across_topics(client::Connection& connection, const GroupCommandOptions& options) {
  using Action = GroupCommandOptions::Action;
  for (const std::string& name : options.topics) {
    const auto named = partition_named(connection, name);
    if (!named) continue;
    if (options.action != Action::kSeek || options.topics.size() > 1 || options.partition) {
      return report(ExitStatus::kUsage, fmt::format("{} is a partition. Here, name its topic: {}", name, named->topic));
    }
    GroupCommandOptions of_partition = options;
    of_partition.topics = {std::string(named->topic)};
    of_partition.partition = named->index;
    return run_in_topics(connection, of_partition);
  }
  return run_in_topics(connection, options);
}

}  // namespace walrus::cli
