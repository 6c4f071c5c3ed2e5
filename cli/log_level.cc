// walrus-cli log-level (on_call.h).
#include <fmt/core.h>

#include "base/text_encoding.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/on_call.h"
#include "cli/one_off.h"
#include "cli/table.h"

namespace walrus::cli {

client::Result<std::vector<std::string>> chosen_nodes(client::Connection& connection, const OnCallOptions& options) {
  if (options.node) return std::vector{std::to_string(*options.node)};
  const auto listed = call_api(connection, "GET", "/v1/nodes");
  if (!listed) return std::unexpected(listed.error());
  std::vector<std::string> ids;
  for (const OrderedJson& node : listed->at("nodes")) ids.push_back(cell_of(node, "id"));
  return ids;
}

ExitStatus run_log_level(client::Connection& connection, const OnCallOptions& options) {
  const auto nodes = chosen_nodes(connection, options);
  if (!nodes) return report(nodes.error(), RequestKind::kOther, {});
  const char* const method = options.level.empty() ? "GET" : lower_case(options.level) == "default" ? "DELETE" : "PUT";
  const OrderedJson wanted = method == std::string_view("PUT")
                                 ? OrderedJson{{"level", options.level}, {"for", options.for_ms}}
                                 : OrderedJson();
  std::vector<TableRow> rows{{"NODE", "LEVEL", "CONFIGURED", "RETURNS TO THAT"}};
  OrderedJson levels = OrderedJson::array();
  ExitStatus status = ExitStatus::kOk;
  for (const std::string& node : *nodes) {
    const auto level = call_api(connection, method, api_path({"nodes", node, "log-level"}), wanted);
    if (!level && levels.empty() && level.error().text.starts_with("not allowed")) {
      return report(level.error(), RequestKind::kOther, {});
    }
    if (!level) {
      status = report(exit_status_of(level.error()), fmt::format("node {}: {}", node, level.error().text));
      continue;
    }
    levels.push_back(*level);
    const OrderedJson& left_ms = level->at("remaining_ms");
    const char* const otherwise = level->at("level") == level->at("configured") ? "-" : "at its next start";
    rows.push_back({node, cell_of(*level, "level"), cell_of(*level, "configured"),
                    left_ms.is_number() ? fmt::format("in {:.0f} s", left_ms.get<double>() / 1'000) : otherwise});
  }
  if (levels.empty()) return status;
  const ExitStatus printed = options.json ? print_json(levels) : print_text(table_text(rows));
  return status == ExitStatus::kOk ? printed : ExitStatus::kRefused;
}

}  // namespace walrus::cli
