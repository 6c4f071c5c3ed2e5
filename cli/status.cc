#include "cli/status.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "backup/format/layout.h"
#include "base/limits.h"
#include "cli/one_off.h"
#include "cli/table.h"

namespace walrus::cli {
namespace {

using OrderedJson = nlohmann::ordered_json;
using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kPause = 500ms;
constexpr std::int64_t kClockToleranceMs = 2'000;
constexpr std::int64_t kLevelRisesWithinMs = 2'000;

/// The node with the newest metadata. Its reply is used for the state of the cluster.
const OrderedJson* newest(const std::vector<OrderedJson>& nodes) {
  const OrderedJson* best = nullptr;
  for (const OrderedJson& node : nodes) {
    const auto version = [](const OrderedJson& of) { return of.value("metadata_version", std::uint64_t{0}); };
    if (best == nullptr || version(node) > version(*best)) best = &node;
  }
  return best;
}

void add_count(OrderedJson& problems, const OrderedJson& cluster, const char* field, const char* what) {
  const auto count = cluster.value(field, std::uint64_t{0});
  if (count > 0) problems.push_back(fmt::format("{}: {}", what, count));
}

/// Adds the problems in `list`, which has the form used by METRICS. `reporter` begins each line.
void add_reported(OrderedJson& problems, const OrderedJson& list, const std::string& reporter) {
  for (const OrderedJson& problem : list) {
    if (!problem.is_object()) continue;
    problems.push_back(fmt::format("{}{}. {}", reporter, problem.value("text", ""), problem.value("advice", "")));
  }
}

/// Names the node to continue from if the others are lost: the one with the newest log, by Raft's own rule. Empty while
/// any node knows a leader.
std::string newest_log_line(const std::vector<OrderedJson>& nodes) {
  const auto log_of = [](const OrderedJson& node) {
    return std::pair(node.value("last_log_term", std::uint64_t{0}), node.value("last_log_index", std::uint64_t{0}));
  };
  const auto can_compare = [](const OrderedJson& node) {
    return node.value("leader_id", OrderedJson()).is_null() && node.contains("last_log_term");
  };
  if (nodes.empty() || !std::ranges::all_of(nodes, can_compare)) return {};
  const OrderedJson& best = *std::ranges::max_element(nodes, {}, log_of);
  return fmt::format("Of the nodes that answer, node {} has the newest Raft log (term {}, index {}).",
                     best.value("node_id", std::uint64_t{0}), log_of(best).first, log_of(best).second);
}

std::string scrub_text(const OrderedJson& scrub) {
  if (!scrub.is_object()) return "-";
  const OrderedJson finished = scrub.value("finished_ms", OrderedJson());
  const std::string last = finished.is_number() ? backup::time_text(finished.get<std::int64_t>()) : "never";
  return scrub.value("running", false) ? last + ", running" : last;
}

void add_problems_of_node(OrderedJson& problems, const NodeReply& reply, const OrderedJson& node) {
  const auto id = node.value("node_id", std::uint64_t{0});
  const bool has_leader = !node.value("leader_id", OrderedJson()).is_null();
  if (!has_leader) problems.push_back(fmt::format("node {} knows no Raft leader", id));
  if (std::abs(reply.ahead_ms) > kClockToleranceMs) {
    problems.push_back(fmt::format("the clock of node {} is {:.1f} s {} that of this machine", id,
                                   static_cast<double>(std::abs(reply.ahead_ms)) / 1'000,
                                   reply.ahead_ms > 0 ? "ahead of" : "behind"));
  }
  if (const std::string error = node.value("oidc_error", ""); !error.empty()) {
    problems.push_back(fmt::format("node {} cannot read the keys of the identity provider: {}", id, error));
  }
  add_reported(problems, node.value("problems", OrderedJson::array()), fmt::format("node {}: ", id));
}

void add_problems_of_members(OrderedJson& problems, const OrderedJson& members) {
  const auto serves = [](const OrderedJson& node) {
    return node.value("up", true) && node.value("trouble", "").empty();
  };
  const bool most_serve = 2 * static_cast<std::size_t>(std::ranges::count_if(members, serves)) > members.size();
  for (const OrderedJson& node : members) {
    const auto id = node.value("node_id", std::uint64_t{0});
    const std::string degraded_reason = node.value("trouble", std::string());
    if (!node.value("up", true)) problems.push_back(fmt::format("node {} is down", id));
    if (degraded_reason.empty()) continue;
    problems.push_back(
        fmt::format("node {} {}: {}", id, most_serve ? "leads no topics" : "is degraded", degraded_reason));
  }
}

/// A warning about the racks, if any node has one. Not listed as a problem: the cluster does the best it can.
std::string rack_warning(const OrderedJson& nodes) {
  std::map<std::string, std::size_t> racks;  // the number of nodes in each
  for (const OrderedJson& node : nodes) ++racks[node.value("rack", std::string())];
  if (racks.erase("") > 0 && !racks.empty()) return "Some nodes have no --rack; they count as one rack.";
  if (racks.empty()) return {};
  if (racks.size() < 3) {
    return fmt::format("The nodes stand in {} racks; it takes 3 to bear the loss of any one.", racks.size());
  }
  const std::size_t majority = std::min<std::size_t>(nodes.size(), limits::kMaxVoters) / 2 + 1;
  for (const auto& [rack, count] : racks) {
    if (nodes.size() - count >= majority) continue;
    return fmt::format("Without rack {} the Raft voters have no majority; add a node in another rack.", rack);
  }
  return {};
}

std::string size_text(std::uint64_t bytes) {
  if (bytes < 1'000'000) return fmt::format("{} kB", (bytes + 999) / 1'000);
  const double gigabytes = static_cast<double>(bytes) / 1e9;
  return gigabytes < 1 ? fmt::format("{:.0f} MB", gigabytes * 1'000) : fmt::format("{:.1f} GB", gigabytes);
}

std::uint64_t percent_used(const OrderedJson& metadata) {
  return 100 * metadata.value("used_bytes", std::uint64_t{0}) /
         std::max<std::uint64_t>(metadata.value("budget_bytes", std::uint64_t{0}), 1);
}

std::string metadata_line(const OrderedJson& metadata) {
  std::string text =
      fmt::format("Metadata: {} of {} ({} %)\n", size_text(metadata.value("used_bytes", std::uint64_t{0})),
                  size_text(metadata.value("budget_bytes", std::uint64_t{0})), percent_used(metadata));
  for (const OrderedJson& table : metadata.value("tables", OrderedJson::array())) {
    const auto bytes = table.value("bytes", std::uint64_t{0});
    if (bytes == 0) continue;
    text += fmt::format("  {:<18}{:>10}{:>12}\n", table.value("name", std::string()),
                        table.value("entries", std::uint64_t{0}), size_text(bytes));
  }
  return text;
}

std::string backup_line(const OrderedJson& figures) {
  const std::string location = figures.value("bucket", std::string());
  if (figures.value("drill", false)) return fmt::format("This is a drill: {} is only read.\n", location);
  const OrderedJson point = figures.value("recovery_point_ms", OrderedJson());
  return fmt::format("Backup{}: {}; backlog {}; {} only in the bucket\n", location.empty() ? "" : " to " + location,
                     point.is_number() ? "recovery point " + backup::time_text(point.get<std::int64_t>())
                                       : "no complete checkpoint yet",
                     size_text(figures.value("backlog_bytes", std::uint64_t{0})),
                     size_text(figures.value("remote_bytes", std::uint64_t{0})));
}

}  // namespace

OrderedJson evaluate_cluster(const std::vector<NodeReply>& replies) {
  OrderedJson problems = OrderedJson::array();
  OrderedJson rows = OrderedJson::array();
  std::vector<OrderedJson> metrics;
  std::set<std::string> versions;
  for (const NodeReply& reply : replies) {
    const OrderedJson node = OrderedJson::parse(reply.metrics, nullptr, false);
    if (!node.is_object()) {
      problems.push_back(fmt::format("{} does not answer: {}", reply.address, reply.failure));
      rows.push_back({{"address", reply.address}, {"answers", false}});
      continue;
    }
    const auto id = node.value("node_id", std::uint64_t{0});
    add_problems_of_node(problems, reply, node);
    versions.insert(node.value("version", std::string()));
    rows.push_back({{"node_id", id},
                    {"address", reply.address},
                    {"answers", true},
                    {"raft", node.value("state", std::string())},
                    {"version", node.value("version", std::string())},
                    {"disk_free_bytes", node.value("disk_free_bytes", std::uint64_t{0})},
                    {"clock_ahead_ms", reply.ahead_ms},
                    {"scrub", node.value("scrub", OrderedJson())}});
    metrics.push_back(node);
  }
  OrderedJson status{{"well", false}, {"problems", OrderedJson::array()}, {"nodes", std::move(rows)}};
  if (const OrderedJson* const cluster = newest(metrics)) {
    add_problems_of_members(problems, cluster->value("nodes", OrderedJson::array()));
    if (const std::string warning = rack_warning(cluster->value("nodes", OrderedJson::array())); !warning.empty()) {
      status["rack_warning"] = warning;
    }
    if (const OrderedJson backup = cluster->value("backup", OrderedJson()); backup.is_object()) {
      status["backup"] = backup;
      const OrderedJson error = backup.value("error", OrderedJson());
      if (error.is_string()) problems.push_back("the backup is held up: " + error.get<std::string>());
      for (const OrderedJson& problem : backup.value("problems", OrderedJson::array())) {
        if (problem.is_string()) problems.push_back(problem);
      }
    }
    if (const OrderedJson metadata = cluster->value("metadata", OrderedJson()); metadata.is_object()) {
      status["metadata"] = metadata;
      if (percent_used(metadata) >= limits::kMetadataWarningPercent) {
        problems.push_back(
            fmt::format("the metadata takes {} % of its budget (--metadata-bytes)", percent_used(metadata)));
      }
    }
    for (const OrderedJson& mirror : cluster->value("mirrors", OrderedJson::array())) {
      status["mirrors"].push_back(mirror);
      if (!mirror.value("problem", "").empty()) problems.push_back(mirror.value("problem", "") + " See: mirror status");
    }
    add_reported(problems, cluster->value("cluster_problems", OrderedJson::array()), "");
    if (!cluster->contains("cluster_problems")) {  // older versions report only a count
      add_count(problems, *cluster, "partitions_unavailable", "partitions that cannot be written to");
    }
    add_count(problems, *cluster, "partitions_short_of_copies", "partitions with fewer copies than they want");
    add_count(problems, *cluster, "lost_segments", "lost segments, which no node has any more");
    for (const char* field : {"cluster_id", "topics", "metadata_level", "groups_behind"}) {
      status[field] = cluster->value(field, OrderedJson());
    }
    const bool is_loaded = cluster->value("metadata_version", std::uint64_t{1}) > 0;
    if (!is_loaded) status["topics"] = nullptr;
    const auto level = cluster->value("metadata_level", 0U);
    if (const auto known = cluster->value("known_metadata_level", 0U);
        is_loaded && level < known && cluster->value("uptime_ms", std::int64_t{0}) > kLevelRisesWithinMs) {
      status["level_warning"] = fmt::format(
          "The metadata level is held at {} of {}, by an older node or by --max-metadata-level.", level, known);
    }
  }
  if (const std::string line = newest_log_line(metrics); !line.empty()) status["newest_log"] = line;
  status["versions"] = versions;
  status["well"] = problems.empty();
  status["problems"] = std::move(problems);
  return status;
}

std::string status_text(const OrderedJson& status) {
  std::vector<TableRow> rows{{"NODE", "ADDRESS", "RAFT", "VERSION", "DISK FREE", "CLOCK", "LAST SCRUB"}};
  for (const OrderedJson& node : status.at("nodes")) {
    if (!node.at("answers").get<bool>()) {
      rows.push_back({"?", node.at("address"), "-", "-", "-", "-", "-"});
      continue;
    }
    rows.push_back(
        {node.at("node_id").dump(), node.at("address"), node.at("raft"), node.at("version"),
         size_text(node.at("disk_free_bytes")),
         fmt::format("{:+.1f} s", static_cast<double>(node.at("clock_ahead_ms").get<std::int64_t>()) / 1'000),
         scrub_text(node.at("scrub"))});
  }
  std::string text = table_text(rows);
  const bool knows_topics = status.contains("topics") && !status.at("topics").is_null();
  if (status.contains("topics") && !knows_topics) text += "\nThe topics are unknown until there is a Raft leader.\n";
  if (knows_topics) {
    text += fmt::format("\n{} topics", status.at("topics").dump());
    const OrderedJson& behind = status.at("groups_behind");
    text += behind == 0 ? "\n" : fmt::format("; {} cursors or queues are at least a segment behind\n", behind.dump());
  }
  if (knows_topics && status.contains("metadata")) text += metadata_line(status.at("metadata"));
  if (status.contains("backup")) {
    text += backup_line(status.at("backup"));
    for (const OrderedJson& notice : status.at("backup").value("notices", OrderedJson::array())) {
      if (notice.is_string()) text += "Warning: " + notice.get<std::string>() + "\n";
    }
  }
  for (const OrderedJson& mirror : status.value("mirrors", OrderedJson::array())) {
    text += fmt::format("Mirror {}: {}; lag {} records, {} s\n", mirror.value("name", ""), mirror.value("state", ""),
                        mirror.value("lag_records", std::uint64_t{0}), mirror.value("lag_seconds", std::int64_t{0}));
  }
  if (status.at("versions").size() > 1) text += "The nodes run different versions.\n";
  for (const char* notice : {"rack_warning", "level_warning", "newest_log"}) {
    if (status.contains(notice)) text += status.at(notice).get<std::string>() + "\n";
  }
  if (status.at("well").get<bool>()) return text + "All is well.\n";
  for (const OrderedJson& problem : status.at("problems")) text += "! " + problem.get<std::string>() + "\n";
  return text;
}

ExitStatus run_status(const client::Options& connection, const StatusOptions& options) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(options.wait_seconds);
  for (;;) {
    const std::vector<NodeReply> replies = ask_all_nodes(connection);
    const OrderedJson status = evaluate_cluster(replies);
    const bool well = status.at("well").get<bool>();
    if (!well && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(kPause);
      continue;
    }
    const ExitStatus printed = print_text(
        options.json ? status.dump(-1, ' ', false, OrderedJson::error_handler_t::replace) + "\n" : status_text(status));
    if (printed != ExitStatus::kOk || well) return printed;
    const bool any = std::ranges::any_of(replies, [](const NodeReply& reply) { return reply.failure.empty(); });
    return any ? ExitStatus::kRefused : ExitStatus::kUnreachable;
  }
}

}  // namespace walrus::cli
