#include "cli/node_command.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <string_view>
#include <vector>

#include "cli/changes.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/question.h"
#include "cli/table.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

using Json = nlohmann::json;

std::string state_of(const Json& node) {
  auto state = node.value("state", std::string("?"));
  if (const std::string degraded = node.value("trouble", std::string()); !degraded.empty()) state += ", " + degraded;
  if (!node.value("draining", false)) return state;
  const bool drained = node.value("drained", node.value("replicas_held", 0) == 0 && node.value("segments_led", 0) == 0);
  return state + (drained ? ", drained" : ", draining");
}

TableRow row_of(const Json& node) {
  const auto number = [&node](const char* name) { return fmt::format("{}", node.value(name, std::uint64_t{0})); };
  return {number("node_id"),
          node.value("client_address", std::string()),
          state_of(node),
          node.value("voter", false) ? "yes" : "no",
          number("metadata_level"),
          number("segments_led"),
          number("replicas_held"),
          number("sealed_records_held"),
          number("sealed_bytes_held")};
}

/// Null if the reply to NODES does not list it.
Json listed_node(const std::string& nodes, std::uint64_t id) {
  for (const Json& node : Json::parse(nodes, nullptr, false)) {
    if (node.is_object() && node.value("node_id", std::uint64_t{0}) == id) return node;
  }
  return {};
}

/// Why the command changes nothing in a node that NODES lists like this; empty if it changes something.
std::string why_node_stays(const Json& node, const NodeOptions& options) {
  if (node.is_null()) return fmt::format("the cluster has no node {}", options.node);
  if (options.action == NodeOptions::Action::kRemove) {
    return node.value("state", "") == "removed" ? fmt::format("node {} is removed already", options.node) : "";
  }
  if (node.value("draining", false) == options.cancel) return {};
  if (options.cancel) return fmt::format("node {} is not being drained", options.node);
  return fmt::format("node {} is {} already", options.node, node.value("drained", false) ? "drained" : "being drained");
}

/// One sentence on each line. A user may have the right to change the cluster, and not to describe it.
std::string effects_of(const client::Result<std::string>& reply, const NodeOptions& options) {
  if (options.cancel) return "The node gets new segments again.\n";
  if (!reply) return fmt::format("The effects are unknown: {}.\n", reply.error().text);
  const char* const field = options.action == NodeOptions::Action::kDrain ? "drain_effects" : "removal_effects";
  for (const Json& node : Json::parse(*reply, nullptr, false)) {
    if (!node.is_object() || node.value("node_id", std::uint64_t{0}) != options.node) continue;
    if (!node.contains(field)) return "The effects are unknown: the server has an older version.\n";
    std::string text;
    for (const Json& effect : node.at(field)) text += printable(effect.get<std::string>()) + "\n";
    return text;
  }
  return fmt::format("The cluster has no node {}.\n", options.node);
}

bool is_change_confirmed(client::Connection& connection, const NodeOptions& options) {
  if (options.yes || options.cancel || !is_interactive()) return true;
  std::cerr << effects_of(connection.nodes(), options);
  const char* const action = options.action == NodeOptions::Action::kDrain ? "Drain" : "Permanently remove";
  return agrees_to(connection, fmt::format("{} node {}", action, options.node));
}

ExitStatus print_node_effects(const std::string& nodes, const NodeOptions& options) {
  const Json node = listed_node(nodes, options.node);
  const std::string why_not = why_node_stays(node, options);
  if (node.is_null()) return report(ExitStatus::kRefused, why_not);
  const std::string text =
      options.cancel && !why_not.empty() ? "Nothing would change: " + why_not + ".\n" : effects_of(nodes, options);
  if (!options.json) return print_text(text);
  OrderedJson effects = OrderedJson::array();
  for (std::string_view rest = text; !rest.empty();) effects.push_back(protocol::take_until(rest, '\n'));
  return print_json({{"node", options.node}, {"dry_run", true}, {"effects", effects}});
}

ExitStatus print_node_change(const client::Result<std::string>& before, const NodeOptions& options) {
  if (!before) {
    print_error("it is done; what has changed cannot be shown: " + before.error().text);
    return options.json ? print_json({{"changes", nullptr}}) : print_reply("OK");
  }
  const std::string why_not = why_node_stays(listed_node(*before, options.node), options);
  if (!why_not.empty()) return print_changes({}, options.json, why_not, "OK");
  Change change{Change::Kind::kDeleted, fmt::format("node {}", options.node)};
  if (options.action == NodeOptions::Action::kDrain) {
    change.kind = Change::Kind::kChanged;
    change.values = {{"draining", options.cancel ? "true" : "false", options.cancel ? "false" : "true"}};
    if (!options.cancel) print_error("the drain is complete when `node list` shows the node as drained");
  }
  return print_change(change, options.json, "OK");
}

ExitStatus change_node(client::Connection& connection, const NodeOptions& options) {
  if (!options.dry_run && !is_change_confirmed(connection, options)) {
    return report(ExitStatus::kRefused, "nothing was changed");
  }
  const auto before = connection.nodes();
  if (options.dry_run) {
    return before ? print_node_effects(*before, options) : report(before.error(), RequestKind::kOther, {});
  }
  const auto done = options.action == NodeOptions::Action::kDrain
                        ? connection.drain_node(options.node, options.cancel)
                        : connection.remove_node(options.node, options.lose_data);
  return done ? print_node_change(before, options) : report(done.error(), RequestKind::kOther, {});
}

ExitStatus print_join_token(client::Connection& connection, const NodeOptions& options) {
  const auto reply = call_api(connection, "POST", api_path({"cluster", "join-token"}));
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  return options.json ? print_json(*reply) : print_text(cell_of(*reply, "token") + "\n");
}

}  // namespace

std::string node_table(const std::string& json) {
  const Json nodes = Json::parse(json, nullptr, false);
  if (!nodes.is_array()) return json + "\n";
  std::vector<TableRow> rows{
      {"NODE", "CLI ADDRESS", "STATE", "VOTES", "LEVEL", "LEADS", "REPLICAS", "SEALED RECORDS", "SEALED BYTES"}};
  const bool racks = std::ranges::any_of(nodes, [](const Json& node) { return node.contains("rack"); });
  if (racks) rows[0].emplace_back("RACK");
  const bool kafka = std::ranges::any_of(
      nodes, [](const Json& node) { return node.is_object() && !node.value("kafka_address", "").empty(); });
  if (kafka) rows[0].emplace_back("KAFKA ADDRESS");
  for (const Json& node : nodes) {
    if (!node.is_object()) return json + "\n";
    rows.push_back(row_of(node));
    if (racks) rows.back().push_back(node.value("rack", std::string("-")));
    if (kafka) rows.back().push_back(node.value("kafka_address", std::string("-")));
  }
  return table_text(rows);
}

ExitStatus run_node(client::Connection& connection, const NodeOptions& options) {
  if (options.action == NodeOptions::Action::kToken) return print_join_token(connection, options);
  if (options.action != NodeOptions::Action::kList) return change_node(connection, options);
  const auto nodes = connection.nodes();
  if (!nodes) return report(nodes.error(), RequestKind::kOther, {});
  return print_text(options.json ? *nodes + "\n" : node_table(*nodes));
}

}  // namespace walrus::cli
