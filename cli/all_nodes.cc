#include "cli/all_nodes.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <set>
#include <utility>

#include "health/judge.h"

namespace walrus::cli {
namespace {

constexpr std::chrono::milliseconds kNodeTimeout = std::chrono::seconds(3);

std::int64_t now_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

NodeReply ask_node(const client::Options& options, const client::Endpoint& node) {
  NodeReply reply{.address = node.text()};
  client::Connection connection(options_for_node(options, node));
  const std::int64_t asked = now_ms();
  const auto metrics = connection.metrics();
  const std::int64_t answered = now_ms();
  if (!metrics) {
    reply.failure = metrics.error().text;
    const client::ErrorKind kind = metrics.error().kind;
    reply.refused =
        kind == client::ErrorKind::kDenied || (kind == client::ErrorKind::kServer && !metrics.error().may_retry());
    return reply;
  }
  reply.metrics = *metrics;
  const nlohmann::json json = nlohmann::json::parse(*metrics, nullptr, false);
  const std::int64_t clock = json.is_object() ? json.value("clock_ms", std::int64_t{0}) : 0;
  if (clock != 0) reply.ahead_ms = health::clock_ahead_ms(clock, asked, answered);
  return reply;
}

}  // namespace

client::Options options_for_node(client::Options options, const client::Endpoint& node) {
  // Advertised addresses have no tls:// prefix.
  if (std::ranges::any_of(options.endpoints, &client::Endpoint::tls)) options.security.tls = true;
  options.endpoints = {node};
  options.connect_timeout = std::min(options.connect_timeout, kNodeTimeout);
  options.reply_timeout = std::min(options.reply_timeout, kNodeTimeout);
  return options;
}

std::vector<NodeReply> ask_all_nodes(const client::Options& connection) {
  std::vector<NodeReply> replies;
  std::set<std::string> asked;
  std::map<std::uint64_t, std::set<std::string>> heard;  // for each node id, the clusters that have answered
  std::vector<client::Endpoint> next = connection.endpoints;
  for (bool are_named = true; !next.empty(); are_named = false) {
    std::vector<std::future<NodeReply>> in_flight;
    for (const client::Endpoint& node : std::exchange(next, {})) {
      if (!asked.insert(node.text()).second) continue;
      in_flight.push_back(std::async(std::launch::async, ask_node, connection, node));
    }
    std::vector<nlohmann::json> reported;
    for (auto& one : in_flight) {
      NodeReply reply = one.get();
      reply.was_named = are_named;
      const nlohmann::json metrics = nlohmann::json::parse(reply.metrics, nullptr, false);
      if (metrics.is_object()) {
        const auto id = metrics.value("node_id", std::uint64_t{0});
        const std::string cluster =
            metrics.value("cluster_id", nlohmann::json()).dump() + metrics.value("test_copy", "");
        if (!heard[id].insert(cluster).second) continue;  // the same node under another name
        reported.push_back(metrics.value("nodes", nlohmann::json::array()));
      }
      replies.push_back(std::move(reply));
    }
    for (const nlohmann::json& nodes : reported) {
      for (const nlohmann::json& node : nodes) {
        if (heard.contains(node.value("node_id", std::uint64_t{0}))) continue;
        const auto address = client::parse_endpoints(node.value("client_address", std::string()));
        if (address) next.insert(next.end(), address->begin(), address->end());
      }
    }
  }
  return replies;
}

bool has_reached_any(const std::vector<NodeReply>& replies) {
  return std::ranges::any_of(replies, [](const NodeReply& reply) { return reply.failure.empty() || reply.refused; });
}

}  // namespace walrus::cli
