#include "cli/topic_listing.h"

#include <fmt/core.h>

#include <cstdint>
#include <map>
#include <unistd.h>
#include <utility>
#include <vector>

#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/progress.h"
#include "cli/table.h"
#include "cli/transformed.h"
#include "cli/typed_settings.h"

namespace walrus::cli {
namespace {

using Json = nlohmann::json;

constexpr const char* kBeingDeleted =
    "  It takes no more writes, and is deleted when the bucket has its records. topic restore cancels that.\n";
constexpr const char* kUnconfirmedConfigs =
    "  Its configs are unconfirmed since a forced promotion. topic alter with any config confirms them.\n";

std::string remarks_on(const OrderedJson& description) {
  return std::string(description.contains("being_deleted") ? kBeingDeleted : "") +
         (description.contains("unconfirmed_configs") ? kUnconfirmedConfigs : "");
}

std::string cell(const Json& value) {
  if (value.is_null()) return "-";
  return value.is_string() ? value.get<std::string>() : value.dump();
}

TableRow row_of(const Json& object, std::initializer_list<const char*> fields) {
  TableRow row;
  for (const char* field : fields) row.push_back(cell(object.value(field, Json())));
  return row;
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
    rows.push_back({cell(name), cell(state["last_stable_offset"]), cell(state.value("held_back_by", Json()))});
  }
  return rows.size() > 1 ? "\n" + table_text(rows) : "";
}

/// The rows of SETTINGS or DEFAULTS.
std::string settings_table(const OrderedJson& settings, bool all) {
  std::vector<TableRow> rows{{"SETTING", "VALUE", "SOURCE"}};
  for (const OrderedJson& setting : settings) {
    const std::string name = setting.value("name", "");
    const bool is_shown =
        all || setting.value("source", "") != "default" || name == "cleanup.policy" || name == "retention.ms";
    if (is_shown) rows.push_back({name, with_meaning(name, cell_of(setting, "value")), cell_of(setting, "source")});
  }
  return table_text(rows);
}

TopicValues values_in(const OrderedJson& listed, std::string_view own_source) {
  TopicValues values;
  for (const OrderedJson& setting : listed.at("settings")) {
    const auto& added = *values.all.emplace(setting.at("name"), setting.at("value")).first;
    if (setting.at("source") == own_source) values.own.insert(added);
  }
  return values;
}

std::string size_cell(const OrderedJson& row) {
  return row.contains("bytes") ? as_bytes(row.at("bytes").get<double>()) : "-";
}

std::string partition_table(const OrderedJson& partitions) {
  std::vector<TableRow> rows{{"PARTITION", "LEADER", "REPLICAS", "UP", "START", "END", "SEGMENTS"}};
  for (const OrderedJson& one : partitions) {
    rows.push_back({cell_of(one, "partition"), cell_of(one, "leader"), cell_of(one, "replicas"),
                    cell_of(one, "replicas_up"), cell_of(one, "start"),
                    one.at("end").is_null() ? "unknown" : cell_of(one, "end"), cell_of(one, "segments")});
  }
  return table_text(rows);
}

std::string topic_summary(const OrderedJson& description, const OrderedJson& figures) {
  std::string text =
      fmt::format("{} (id {})\n", printable(cell_of(description, "topic")), cell_of(description, "topic_id"));
  text += table_text({{"  partitions", cell_of(figures, "partitions")},
                      {"  replicas", cell_of(figures, "replicas")},
                      {"  health", cell_of(figures, "health")},
                      {"  records", cell_of(figures, "records")},
                      {"  size", size_cell(figures) + " in one replica"},
                      {"  groups", cell_of(figures, "groups")}});
  return text + remarks_on(description);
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

client::Result<std::optional<TopicValues>> read_topic_values(client::Connection& connection, const std::string& topic) {
  const auto described = ask_json(connection, "DESCRIBE " + topic);
  if (!described && is_not_found(described.error())) return std::nullopt;
  const auto listed = described ? ask_json(connection, "SETTINGS " + topic) : described;
  if (!listed) return std::unexpected(listed.error());
  TopicValues values = values_in(*listed, "topic");
  for (Values* each : {&values.all, &values.own}) {
    (*each)["partitions"] = std::to_string(described->value("partitions", 1U));
    (*each)["replicas"] = cell_of(described->at("options"), "replicas");
  }
  const bool is_unconfirmed = described->value("unconfirmed_configs", false);
  values.all["unconfirmed_configs"] = is_unconfirmed ? "true" : "false";
  if (is_unconfirmed) values.own["unconfirmed_configs"] = "true";
  return values;
}

client::Result<TopicValues> read_default_values(client::Connection& connection) {
  return transformed(ask_json(connection, "DEFAULTS"),
                     [](const OrderedJson& listed) { return values_in(listed, "cluster"); });
}

ExitStatus list_topics(client::Connection& connection, bool as_json) {
  auto all = all_topics(connection);
  if (!all) return report(all.error(), RequestKind::kOther, {});
  std::map<std::string, OrderedJson> figures;
  if (const auto listed = get_all_pages(connection, "/v1/topics", "topics")) {
    note_coverage(*listed);
    for (const OrderedJson& row : listed->at("topics")) figures[row.at("name")] = row;
  } else {
    print_error("the sizes are unknown: " + listed.error().text);
  }
  // Scripts pick columns by their position, so a pipe gets those of version 0.3 first.
  const bool is_piped = ::isatty(STDOUT_FILENO) == 0;
  std::vector<TableRow> rows{is_piped ? TableRow{"TOPIC", "SEGMENTS", "REPLICAS", "LEADER", "START", "SEALED UP TO",
                                                 "SEALED BYTES", "PARTITIONS"}
                                      : TableRow{"TOPIC", "PARTITIONS", "REPLICAS"}};
  rows.back().insert(rows.back().end(), {"RECORDS", "SIZE", "GROUPS"});
  for (Json& topic : *all) {
    const OrderedJson& own = figures[topic.value("topic", "")];
    topic["partitions"] = topic.value("partitions", 1U);
    for (const char* name : {"records", "bytes"}) {
      topic[name] = own.contains(name) ? Json(own.at(name).get<std::uint64_t>()) : Json();
    }
    rows.push_back(is_piped ? row_of(topic, {"topic", "segments", "replicas", "leader_node", "start_offset",
                                             "sealed_end_offset", "sealed_bytes", "partitions", "records"})
                            : row_of(topic, {"topic", "partitions", "replicas", "records"}));
    rows.back().insert(rows.back().end(), {size_cell(own), cell_of(own, "groups")});
    if (topic.contains("being_deleted")) {
      print_error(fmt::format("{} is deleted when the bucket has its records", topic.value("topic", "")));
    }
    if (const Json up = topic.value("copies_up", Json()); !up.is_null() && up < topic.value("replicas", Json())) {
      rows.back()[2] = cell(up) + " of " + rows.back()[2];
    }
  }
  return print_text(as_json ? all->dump() + "\n" : table_text(rows));
}

ExitStatus describe_topic(client::Connection& connection, const TopicCommandOptions& options) {
  const auto reply = ask(connection, "DESCRIBE " + options.topic);
  if (!reply) return report(reply.error(), RequestKind::kOther, options.topic);
  auto description = OrderedJson::parse(*reply, nullptr, false);
  if (!description.is_object()) return print_reply(*reply);
  const auto listed = ask_json(connection, "SETTINGS " + description.value("topic", options.topic));
  const bool has_settings = listed && listed->contains("settings");
  // The name of a partition is no topic, so it gets its segments.
  client::Result<OrderedJson> partitions = std::unexpected(client::Error());
  if (!options.segments) {
    partitions = get_all_pages(connection, api_path({"topics", options.topic, "partitions"}), "partitions");
  }
  if (options.json) {
    if (has_settings) description["settings"] = listed->at("settings");
    if (partitions) description["partition_offsets"] = partitions->at("partitions");
    return print_json(description);
  }
  const auto figures = partitions ? call_api(connection, "GET", api_path({"topics", options.topic})) : partitions;
  return print_text(
      (figures ? topic_summary(description, *figures) + "\n" + partition_table(partitions->at("partitions"))
               : topic_description(*reply)) +
      held_back_table(connection, *reply) + "\n" +
      (has_settings ? settings_table(listed->at("settings"), options.all)
                    : fmt::format("Its settings are not shown: {}.\n", listed ? "no list" : listed.error().text)));
}

ExitStatus list_defaults(client::Connection& connection, bool as_json) {
  const auto listed = ask_json(connection, "DEFAULTS");
  if (!listed) return report(listed.error(), RequestKind::kOther, {});
  return as_json ? print_json(*listed) : print_text(settings_table(listed->at("settings"), true));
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
  text += remarks_on(topic) + '\n';
  std::vector<TableRow> rows{{"SEGMENT", "STATE", "FROM", "TO", "LEADER", "REPLICAS", "EPOCH", "BYTES"}};
  for (const Json& segment : topic["segments"]) {
    rows.push_back(row_of(
        segment, {"segment_id", "state", "base_offset", "end_offset", "leader_node", "replicas", "epoch", "bytes"}));
    if (segment.contains("cleaned_id")) rows.back()[1] = "cleaned";
    if (segment.value("lost", false)) rows.back()[1] = "lost";
  }
  return text + table_text(rows);
}

}  // namespace walrus::cli
