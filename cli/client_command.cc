#include "cli/client_command.h"

#include <fmt/core.h>

#include <chrono>
#include <vector>

#include "cli/changes.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/progress.h"
#include "cli/table.h"

namespace walrus::cli {
namespace {

std::string rate_cell(const OrderedJson& client, const char* name) {
  return client.contains(name) && client.at(name).is_number() ? as_bytes(client.at(name).get<double>()) : "-";
}

ExitStatus close_client(client::Connection& connection, const ClientOptions& options) {
  const std::size_t slash = options.connection.find('/');
  if (slash == std::string::npos) {
    return report(ExitStatus::kUsage, "name the connection as client list does, as in 2/17");
  }
  const auto closed = call_api(
      connection, "DELETE",
      api_path({"nodes", options.connection.substr(0, slash), "connections", options.connection.substr(slash + 1)}));
  if (!closed) return report(closed.error(), RequestKind::kOther, {});
  return print_change({Change::Kind::kDeleted, "connection " + options.connection}, options.json);
}

}  // namespace

ExitStatus run_client(client::Connection& connection, const ClientOptions& options) {
  if (options.closes) return close_client(connection, options);
  OrderedJson parameters{{"sort", "rate"}, {"max", options.max}, {"q", options.search}};
  if (!options.topic.empty()) parameters["topic"] = options.topic;
  const auto listed = call_api(connection, "GET", "/v1/connections", parameters, std::chrono::seconds(5));
  if (!listed) return report(listed.error(), RequestKind::kOther, options.topic);
  note_coverage(*listed);
  if (options.json) return print_json(*listed);
  std::vector<TableRow> rows{
      {"CONNECTION", "PROTOCOL", "ADDRESS", "USER", "CLIENT ID", "IN/S", "OUT/S", "WRITES", "READS"}};
  for (const OrderedJson& one : listed->at("connections")) {
    rows.push_back({cell_of(one, "node") + "/" + cell_of(one, "id"), cell_of(one, "protocol"), cell_of(one, "address"),
                    cell_of(one, "user"), cell_of(one, "client_id"), rate_cell(one, "received_bytes_per_second"),
                    rate_cell(one, "sent_bytes_per_second"), cell_of(one, "writes"), cell_of(one, "reads")});
  }
  if (listed->at("total") > rows.size() - 1) {
    print_error(fmt::format("these are the busiest of {} connections", cell_of(*listed, "total")));
  }
  return print_text(table_text(rows));
}

}  // namespace walrus::cli
