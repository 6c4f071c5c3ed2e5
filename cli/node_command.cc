#include "cli/node_command.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <vector>

#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/question.h"
#include "cli/table.h"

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

bool lists_node(const std::string& nodes, std::uint64_t id) {
  const Json list = Json::parse(nodes, nullptr, false);
  return std::any_of(list.begin(), list.end(), [id](const Json& node) {
    return node.is_object() && node.value("node_id", std::uint64_t{0}) == id;
  });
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

ExitStatus change_node(client::Connection& connection, const NodeOptions& options) {
  if (options.dry_run) {
    const auto nodes = connection.nodes();
    if (nodes && !lists_node(*nodes, options.node)) {
      return report(ExitStatus::kRefused, fmt::format("the cluster has no node {}", options.node));
    }
    return nodes ? print_text(effects_of(nodes, options)) : report(nodes.error(), RequestKind::kOther, {});
  }
  if (!is_change_confirmed(connection, options)) return report(ExitStatus::kRefused, "nothing was changed");
  const auto done = options.action == NodeOptions::Action::kDrain
                        ? connection.drain_node(options.node, options.cancel)
                        : connection.remove_node(options.node, options.lose_data);
  return done ? print_text("OK\n") : report(done.error(), RequestKind::kOther, {});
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
  if (options.action != NodeOptions::Action::kList) return change_node(connection, options);
  const auto nodes = connection.nodes();
  if (!nodes) return report(nodes.error(), RequestKind::kOther, {});
  return print_text(options.json ? *nodes + "\n" : node_table(*nodes));
}

}  // namespace walrus::cli
