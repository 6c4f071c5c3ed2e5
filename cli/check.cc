// walrus-cli check (on_call.h): has each node test its disks and links, and judges those, the clocks and the limits.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "cli/all_nodes.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/on_call.h"
#include "cli/one_off.h"
#include "cli/progress.h"
#include "cli/table.h"

namespace walrus::cli {
namespace {

constexpr auto kSelfTestTime = std::chrono::seconds(45);
constexpr double kSlowSyncMs = 10;
constexpr double kSlowRoundTripMs = 20;
constexpr double kSlowDiskBytes = 50e6;
constexpr double kSlowLinkBytes = 12e6;
constexpr std::int64_t kFarClockMs = 1'000;

class Checklist {
 public:
  /// `advice` is empty if all is well.
  void add(const std::string& subject, const std::string& found, std::string_view advice = {},
           bool is_failure = false) {
    const char* const result = is_failure ? "failed" : advice.empty() ? "ok" : "warning";
    rows_.push_back({{"result", result}, {"subject", subject}, {"found", found}, {"advice", advice}});
    failures_ += is_failure ? 1 : 0;
    warnings_ += !is_failure && !advice.empty() ? 1 : 0;
  }

  ExitStatus print(bool as_json) const {
    std::vector<TableRow> rows;
    for (const OrderedJson& row : rows_) {
      rows.push_back({row.at("result"), row.at("subject"), row.at("found")});
      if (row.at("advice") != "") rows.push_back({"", "", row.at("advice")});
    }
    const ExitStatus printed =
        as_json ? print_json({{"failed", failures_}, {"warnings", warnings_}, {"checks", rows_}})
                : print_text(fmt::format("{}\nFailed: {}. Warnings: {}.\n", table_text(rows), failures_, warnings_));
    return failures_ > 0 ? ExitStatus::kRefused : printed;
  }

 private:
  OrderedJson rows_ = OrderedJson::array();
  int failures_ = 0;
  int warnings_ = 0;
};

double milliseconds_of(const OrderedJson& object, const char* microseconds) {
  return object.at(microseconds).get<double>() / 1'000;
}

void check_disk(Checklist& list, const std::string& node, const OrderedJson& disk) {
  const std::string subject = fmt::format("disk of node {}", node);
  if (disk.contains("error")) return list.add(subject, disk.at("error"), "Check the volume.", true);
  const double sync_ms = milliseconds_of(disk, "median_sync_us");
  const OrderedJson& rate = disk.at("bytes_per_second");
  const std::string found =
      fmt::format("{}: a sync takes {:.2f} ms, at worst {:.1f} ms; {}", cell_of(disk, "directory"), sync_ms,
                  milliseconds_of(disk, "slowest_sync_us"),
                  rate.is_number() ? as_bytes(rate.get<double>()) + "/s" : "too little space to test its rate");
  const OrderedJson& kind = disk.at("file_system");
  if (kind == "tmpfs") {
    return list.add(subject, found, "It is in memory (tmpfs): a reboot deletes all records. Use a disk.", true);
  }
  if (kind == "overlay") {
    return list.add(subject, found, "It is a container's own file system, and is deleted with it. Mount a volume.");
  }
  if (kind == "nfs") return list.add(subject, found, "It is on NFS. Use a local or block volume for each node.");
  if (sync_ms > kSlowSyncMs) {
    return list.add(subject, found, "Each write waits at least for one sync. An SSD takes about 1 ms.");
  }
  list.add(subject, found,
           !rate.is_number()       ? "Free some space."
           : rate < kSlowDiskBytes ? "That limits writes, repair and backups together."
                                   : "");
}

void check_link(Checklist& list, const std::string& node, const OrderedJson& link) {
  const std::string subject = fmt::format("link {} to {}", node, cell_of(link, "node"));
  if (link.contains("error")) {
    return list.add(subject, link.at("error"), "Check that node, and that its --raft-port can be reached.", true);
  }
  const double round_trip_ms = milliseconds_of(link, "round_trip_us");
  const auto rate = link.at("bytes_per_second").get<double>();
  list.add(subject, fmt::format("round trip {:.2f} ms; roughly {}/s", round_trip_ms, as_bytes(rate)),
           round_trip_ms > kSlowRoundTripMs ? "Each write waits for a round trip. Keep the nodes in one region."
           : rate < kSlowLinkBytes          ? "Each record crosses this link, and so does each repair."
                                            : "");
}

void check_limits(Checklist& list, const std::string& node, const OrderedJson& limits) {
  const bool lacks_files = limits.at("connections_by_open_files") < limits.at("max_connections");
  const bool lacks_memory = limits.at("granted_memory_bytes") < limits.at("memory_bytes");
  list.add(
      "limits of node " + node,
      fmt::format("{} open files, {} connections, {} processors, {} of {} of memory", cell_of(limits, "open_files"),
                  cell_of(limits, lacks_files ? "connections_by_open_files" : "max_connections"),
                  cell_of(limits, "processors"), as_bytes(limits.at("memory_bytes").get<double>()),
                  as_bytes(limits.at("granted_memory_bytes").get<double>())),
      lacks_memory  ? "--memory-bytes is more than the node may use, so it can be killed."
      : lacks_files ? "The open files allow fewer connections than --max-connections. Raise LimitNOFILE or ulimit -n."
                    : "",
      lacks_memory);
}

void check_clocks(Checklist& list, const std::vector<NodeReply>& replies) {
  for (const NodeReply& reply : replies) {
    if (!reply.failure.empty()) {
      list.add("clock of " + reply.address, "unknown: " + reply.failure,
               "This machine must reach each node's --client-advertise-host for that.");
      continue;
    }
    list.add("clock of " + reply.address,
             fmt::format("{:+.1f} s from this machine's", static_cast<double>(reply.ahead_ms) / 1'000),
             std::abs(reply.ahead_ms) > kFarClockMs
                 ? "Run NTP on both: timestamps, tokens and certificates depend on it."
                 : "");
  }
}

/// The node at the other end of the connection asks for one schema. An answer that there is none is as good.
void check_registry(Checklist& list, client::Connection& connection, const std::string& some_node) {
  const auto node = call_api(connection, "GET", api_path({"nodes", some_node, "diagnostics"}));
  const auto names_registry = [](const OrderedJson& setting) {
    return setting.at("name") == "schema-registry-url" && setting.at("value") != "";
  };
  if (!node || std::ranges::none_of(node->at("settings"), names_registry)) return;
  const auto listed = call_api(connection, "GET", "/v1/topics", {{"max", 1}});
  if (!listed || listed->at("topics").empty()) {
    return list.add("schema registry", "not tested: " + (listed ? "there is no topic" : listed.error().text),
                    "Schemas are read for a topic. Check again when you can read one.");
  }
  const std::string topic = listed->at("topics").front().at("name");
  const auto schema = call_api(connection, "GET", api_path({"topics", topic, "schemas", "1"}), {}, kSelfTestTime);
  if (schema || schema.error().text.contains("the schema registry has no ")) {
    return list.add("schema registry", "it answers the node at " + connection.address());
  }
  list.add("schema registry", schema.error().text, "Until that is mended, records may be shown without decoding.");
}

void check_cluster(Checklist& list, const OrderedJson& cluster, const OrderedJson& login, bool has_tls) {
  const OrderedJson& findings = cluster.at("health").at("findings");
  if (findings.empty()) list.add("health", "all is well");
  for (const OrderedJson& finding : findings) {
    list.add("health", finding.at("text"), cell_of(finding, "advice"), finding.at("severity") != "warning");
  }
  const std::size_t nodes = cluster.at("nodes").size();
  list.add("nodes", std::to_string(nodes),
           nodes < 3 ? "With fewer than three, the loss of one stops the cluster." : "");
  const bool has_backup = cluster.contains("backup");
  list.add("backup", has_backup ? cell_of(cluster.at("backup"), "bucket") : "none",
           has_backup ? "" : "Without --bucket, no deletion can be undone.");
  const bool has_users = login.at("has_users") == true || login.at("logged_in") == true;
  list.add("logins", has_users ? "in use" : "none",
           has_users ? "" : "Whoever reaches a port may do everything. Add users.");
  list.add("TLS", has_tls ? "in use" : "not on this connection",
           has_tls ? "" : "Records cross the network in the clear. Give the nodes --tls-cert.");
}

}  // namespace

ExitStatus run_check(const client::Options& connection_options, const OnCallOptions& options) {
  client::Connection connection(connection_options);
  const auto login = call_api(connection, "GET", "/v1/login");
  const auto cluster = login ? call_api(connection, "GET", "/v1/cluster") : login;
  if (!cluster) return report(cluster.error(), RequestKind::kOther, {});
  const auto nodes = chosen_nodes(connection, options);
  if (!nodes) return report(nodes.error(), RequestKind::kOther, {});
  Checklist list;
  for (const std::string& node : *nodes) {  // in turn, since nodes may share a disk or a link
    const auto tested = call_api(connection, "POST", api_path({"nodes", node, "self-test"}), {}, kSelfTestTime);
    if (!tested && tested.error().text.starts_with("not allowed")) {
      return report(tested.error(), RequestKind::kOther, {});
    }
    if (!tested) {
      list.add("node " + node, "not tested: " + tested.error().text, "walrus-cli status says more.", true);
      continue;
    }
    for (const OrderedJson& disk : tested->at("disks")) check_disk(list, node, disk);
    for (const OrderedJson& link : tested->at("links")) check_link(list, node, link);
    check_limits(list, node, tested->at("limits"));
  }
  check_clocks(list, ask_all_nodes(connection_options));
  if (!nodes->empty()) check_registry(list, connection, nodes->front());
  check_cluster(list, *cluster, *login, connection_options.security.tls || connection_options.endpoints.front().tls);
  return list.print(options.json);
}

}  // namespace walrus::cli
