// The cluster as a whole, its history, its nodes and their connections. Reading them needs no Raft majority.
#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "admin/call.h"
#include "admin/nodes.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "protocol/words.h"

namespace walrus::http {
namespace {

/// The name of the group's series in the history. Without `kind=`, the first group of that name is chosen.
io::Flow<Result<std::string>> series_of_group(Exchange& exchange, std::string topic, std::string name) {
  const auto kind = exchange.parameters.text("kind");
  WALRUS_CO_TRY(exchange.parameters.choice("kind", {"cursor", "queue", "kafka"}));
  const stats::ClusterFiguresPtr figures = co_await cluster_figures(exchange);
  for (const stats::GroupFigures& group : figures->groups) {
    const bool fits =
        group.topic() == topic && group.name() == name && (!kind || *kind == stats::kind_name(group.kind()));
    if (fits && exchange.viewer().sees(group)) co_return stats::group_key(topic, name, group.kind());
  }
  co_return std::string();  // no series has this name
}

io::Flow<Result<stats::HistoryQuery>> history_query(Exchange& exchange) {
  stats::HistoryQuery query;
  WALRUS_CO_ASSIGN(const std::string range, exchange.parameters.choice("range", {"15m", "24h"}));
  query.set_day(range == "24h");
  query.set_tick(exchange.context.stats.collector().settled_tick());
  const auto group = exchange.parameters.text("group");
  if (!exchange.parameters.has("topic") && !group) {
    WALRUS_CO_TRY(exchange.call().authorize(access::Action::kReadMetrics));
    co_return query;
  }
  WALRUS_CO_ASSIGN(std::string name, exchange.parameters.required("topic"));
  WALRUS_CO_TRY(exchange.call().authorize(access::Action::kDescribeTopic, name));
  WALRUS_CO_TRY(co_await find_topic(exchange, name));
  if (group) {
    WALRUS_CO_ASSIGN(name, co_await series_of_group(exchange, name, *group));
  }
  query.set_kind(group ? stats::HistoryQuery::GROUP : stats::HistoryQuery::TOPIC);
  query.set_name(name);
  co_return query;
}

Json history_point(stats::HistoryQuery::Kind kind, std::span<const float> row) {
  if (kind == stats::HistoryQuery::GROUP) {
    return {{"lag_records", stats::rounded(row[stats::kLagRecords])},
            {"lag_seconds", stats::rounded(row[stats::kLagSeconds])}};
  }
  Json point = stats::rates_json(row);
  if (kind == stats::HistoryQuery::NODE) point["raft_leader_changes"] = stats::rounded(row[stats::kRaftLeaderChanges]);
  return point;
}

Json connection_json(NodeId node, const stats::Connection& connection, const stats::Viewer& viewer) {
  const auto visible = [&](const auto& topics) {
    Json names = Json::array();
    for (const std::string& topic : topics) {
      if (viewer.sees(topic)) names.push_back(topic);
    }
    return names;
  };
  return {{"node", node.value()},
          {"id", connection.id()},
          {"protocol", connection.protocol()},
          {"address", connection.address()},
          {"user", connection.user()},
          {"client_id", connection.client_id()},
          {"encrypted", connection.encrypted()},
          {"age_seconds", connection.age_seconds()},
          {"received_bytes", connection.received_bytes()},
          {"sent_bytes", connection.sent_bytes()},
          {"received_bytes_per_second",
           connection.has_received_per_second() ? Json(connection.received_per_second()) : Json()},
          {"sent_bytes_per_second", connection.has_sent_per_second() ? Json(connection.sent_per_second()) : Json()},
          {"writes", visible(connection.writes())},
          {"reads", visible(connection.reads())}};
}

}  // namespace

Handled get_cluster(Exchange& exchange) {
  const stats::ClusterFiguresPtr figures = co_await cluster_figures(exchange);
  Context& context = exchange.context;
  co_return json_response(
      stats::overview_json(*context.metadata.view(), context.stats.collector().node(), *figures, exchange.viewer()));
}

Handled get_history(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const stats::HistoryQuery query, co_await history_query(exchange));
  const std::vector<float> values = co_await exchange.context.stats.history(query);
  const stats::History::Range range = query.day() ? stats::History::kDay : stats::History::kQuarterHour;
  const std::size_t columns = values.size() / range.points;
  Json series = Json::object();
  for (std::size_t i = 0; i < range.points; ++i) {
    const Json point = history_point(query.kind(), std::span(values).subspan(i * columns, columns));
    for (const auto& [name, value] : point.items()) series[name].push_back(value);
  }
  const std::int64_t step_ms = range.ticks_per_point * stats::kTickInterval.count();
  const std::int64_t first = query.tick() / range.ticks_per_point - static_cast<std::int64_t>(range.points) + 1;
  co_return json_response({{"start_ms", first * step_ms}, {"step_ms", step_ms}, {"series", std::move(series)}});
}

Handled list_nodes(Exchange& exchange) {
  const stats::ClusterFiguresPtr figures = co_await cluster_figures(exchange);
  const metadata::ViewPtr view = exchange.context.metadata.view();
  co_return json_response({{"nodes", stats::node_rows(*view, exchange.context.stats.collector().node(), *figures)},
                           {"coverage", stats::coverage_json(*view, *figures)}});
}

Handled get_node(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const NodeId node, node_in_path(exchange));
  const stats::ClusterFiguresPtr figures = co_await cluster_figures(exchange);
  for (const Json& row :
       stats::node_rows(*exchange.context.metadata.view(), exchange.context.stats.collector().node(), *figures)) {
    if (row["id"] == node.value()) co_return json_response(row);
  }
  co_return fail(ErrorCode::kNotFound, fmt::format("there is no node {}", node));
}

Handled remove_node(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const NodeId node, node_in_path(exchange));
  WALRUS_CO_ASSIGN(const bool lose_data, exchange.parameters.flag("lose_data"));
  co_return co_await changed_by(exchange, admin::remove_node(exchange.call(), node, lose_data));
}

Handled set_draining(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const NodeId node, node_in_path(exchange));
  co_return co_await changed_by(exchange, admin::set_draining(exchange.call(), node, exchange.request.method == "PUT"));
}

Handled get_join_token(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::string token, co_await admin::join_token(exchange.call()));
  co_return json_response({{"token", token}});
}

Handled list_connections(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const Page page, Page::of(exchange.parameters));
  stats::Query query;
  query.mutable_connections()->set_text(exchange.parameters.text("q").value_or(""));
  query.mutable_connections()->set_max(static_cast<std::uint32_t>(page.max));
  if (const auto topic = exchange.parameters.text("topic")) {
    WALRUS_CO_TRY(exchange.call().authorize(access::Action::kDescribeTopic, *topic));
    query.mutable_connections()->set_topic(*topic);
  }
  WALRUS_CO_ASSIGN(const std::string sort, exchange.parameters.choice("sort", {"bytes", "rate"}));
  query.mutable_connections()->set_by_rate(sort == "rate");
  auto answers = co_await exchange.context.stats.ask_all(query);
  const auto lacks_rates = [](const stats::Answer& answer) {
    return !answer.connections().empty() && !answer.connections(0).has_received_per_second();
  };
  if (sort == "rate" && std::ranges::any_of(std::views::values(answers), lacks_rates)) {
    co_await io::delay(exchange.context.loop, 2 * stats::ConnectionRates::kMinInterval);
    answers = co_await exchange.context.stats.ask_all(query);
  }
  std::vector<std::pair<NodeId, const stats::Connection*>> found;
  std::uint64_t total = 0;
  for (const auto& [node, answer] : answers) {
    total += answer.matching_connections();
    for (const stats::Connection& connection : answer.connections()) found.emplace_back(node, &connection);
  }
  std::ranges::sort(found, std::greater(),
                    [&](const auto& one) { return stats::load_of(*one.second, query.connections()); });
  Json rows = Json::array();
  for (const auto& [node, connection] : page.in(found)) {
    rows.push_back(connection_json(node, *connection, exchange.viewer()));
  }
  Json coverage = stats::coverage_json(*exchange.context.metadata.view(), {});
  coverage["reporting"] = answers.size();
  co_return json_response({{"connections", std::move(rows)}, {"total", total}, {"coverage", std::move(coverage)}});
}

Handled close_connection(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const NodeId node, known_node_in_path(exchange));
  WALRUS_CO_ASSIGN(const std::uint64_t id,
                   protocol::number_of({.name = "the connection", .value = exchange.name}, 1, UINT64_MAX));
  stats::Query query;
  query.set_close_connection(id);
  AuditAtEnd audit(exchange.call());  // the closed connection may be this one
  const Result<stats::Answer> answer = co_await exchange.context.stats.ask(node, query);
  audit.set_outcome(answer ? Status() : fail(answer.error()));
  WALRUS_CO_TRY(answer);
  co_return no_content();
}

}  // namespace walrus::http
