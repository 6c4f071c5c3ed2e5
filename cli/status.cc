#include "cli/status.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "backup/format/layout.h"
#include "cli/all_nodes.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "health/judge.h"

namespace walrus::cli {
namespace {

using OrderedJson = nlohmann::ordered_json;
using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kPause = 500ms;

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
  return fmt::format("Backup{}: {}; backlog {} in sealed segments; {} only in the bucket\n",
                     location.empty() ? "" : " to " + location,
                     point.is_number() ? "recovery point " + backup::time_text(point.get<std::int64_t>())
                                       : "no complete checkpoint yet",
                     size_text(figures.value("backlog_bytes", std::uint64_t{0})),
                     size_text(figures.value("remote_bytes", std::uint64_t{0})));
}

health::Survey survey_of(const std::vector<NodeReply>& replies) {
  health::Survey survey;
  for (const NodeReply& reply : replies) {
    if (auto facts = health::parse_facts(reply.metrics)) {
      survey.answers.push_back({*std::move(facts), reply.ahead_ms, reply.was_named});
    } else {
      survey.failures.push_back({.address = reply.address, .cause = reply.failure, .refused = reply.refused});
    }
  }
  return survey;
}

/// Scripts match whole lines. So the problems of base/problems.h keep their advice on the line, and no other gains it.
std::string finding_line(const health::Finding& finding) {
  const bool has_advice = std::ranges::count(kProblemKindNames, finding.kind.name) > 0;
  return has_advice ? finding.text + ". " + finding.advice : finding.text;
}

void add_verdict(OrderedJson& status, const health::Verdict& verdict) {
  for (const health::Finding& finding : verdict.findings) {
    if (finding.kind.severity != health::Severity::kWarning) status["problems"].push_back(finding_line(finding));
    if (finding.kind.name == health::kind("rack_failure_not_tolerated").name) status["rack_warning"] = finding.text;
    if (finding.kind.name == health::kind("level_held").name) status["level_warning"] = finding.text;
  }
  status["health"] = health::verdict_json(verdict);
}

void add_cluster(OrderedJson& status, const OrderedJson& metrics) {
  for (const char* field : {"backup", "metadata", "mirrors"}) {
    if (metrics.contains(field)) status[field] = metrics.at(field);
  }
  for (const char* field : {"cluster_id", "topics", "metadata_level", "groups_behind"}) {
    status[field] = metrics.value(field, OrderedJson());
  }
  for (const OrderedJson& node : metrics.value("nodes", OrderedJson::array())) {
    if (node.value("draining", false)) status["draining"].push_back(node.at("node_id"));
  }
  if (metrics.value("metadata_version", std::uint64_t{1}) == 0) status["topics"] = nullptr;
}

OrderedJson status_json(const std::vector<NodeReply>& replies, const health::NodeFacts* newest,
                        const health::Verdict& verdict) {
  OrderedJson status{{"well", verdict.well()}, {"problems", OrderedJson::array()}, {"nodes", OrderedJson::array()}};
  std::vector<OrderedJson> metrics;
  std::set<std::string> versions;
  for (const NodeReply& reply : replies) {
    const OrderedJson node = OrderedJson::parse(reply.metrics, nullptr, false);
    if (!node.is_object()) {
      status["nodes"].push_back({{"address", reply.address}, {"answers", false}});
      continue;
    }
    const auto id = node.value("node_id", std::uint64_t{0});
    versions.insert(node.value("version", std::string()));
    status["nodes"].push_back({{"node_id", id},
                               {"address", reply.address},
                               {"answers", true},
                               {"raft", node.value("state", std::string())},
                               {"version", node.value("version", std::string())},
                               {"disk_free_bytes", node.value("disk_free_bytes", std::uint64_t{0})},
                               {"clock_ahead_ms", reply.ahead_ms},
                               {"scrub", node.value("scrub", OrderedJson())}});
    if (newest != nullptr && newest->id == NodeId(id)) add_cluster(status, node);
    metrics.push_back(node);
  }
  if (const std::string line = newest_log_line(metrics); !line.empty()) status["newest_log"] = line;
  status["versions"] = versions;
  add_verdict(status, verdict);
  return status;
}

std::string verdict_text(const health::Verdict& verdict) {
  std::string text =
      verdict.tolerance ? "Failures tolerated: " + health::tolerance_text(*verdict.tolerance) + "\n" : "";
  for (const health::Finding& finding : verdict.findings) {
    const std::string line = finding_line(finding);
    text += (finding.kind.severity == health::Severity::kWarning ? "Warning: " : "! ") + printable(line) + "\n";
    if (!line.ends_with(finding.advice)) text += "  " + printable(finding.advice) + "\n";
  }
  return verdict.well() ? text + verdict.summary() + ".\n" : text;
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
  for (const OrderedJson& id : status.value("draining", OrderedJson::array())) {
    text += fmt::format(
        "Node {0} is drained, or being drained: see `node list`. `node drain {0} --cancel` ends that.\n", id.dump());
  }
  if (status.contains("backup")) text += backup_line(status.at("backup"));
  for (const OrderedJson& mirror : status.value("mirrors", OrderedJson::array())) {
    const bool is_idle = mirror.value("state", "") == "copying" && mirror.value("partitions", 1) == 0;
    text += fmt::format("Mirror {}: {}; lag {} records, {} s\n", mirror.value("name", ""),
                        is_idle ? "no topic to copy" : mirror.value("state", ""),
                        mirror.value("lag_records", std::uint64_t{0}), mirror.value("lag_seconds", std::int64_t{0}));
  }
  if (status.contains("newest_log")) text += status.at("newest_log").get<std::string>() + "\n";
  return text;
}

}  // namespace

ExitStatus run_status(const client::Options& connection, const StatusOptions& options) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(options.wait_seconds);
  for (;;) {
    const std::vector<NodeReply> replies = ask_all_nodes(connection);
    const health::Survey survey = survey_of(replies);
    health::Verdict verdict = health::judge(survey);
    for (health::Finding& finding : verdict.findings) {
      if (finding.kind.name == health::kind("refused").name && finding.text.contains(" has no right to ")) {
        finding.advice = "The node runs, but its health is unknown. Log in as a user with the ACL `describe cluster`.";
      }
    }
    const bool well = verdict.well();
    if (!well && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(kPause);
      continue;
    }
    const OrderedJson status = status_json(replies, survey.newest(), verdict);
    const ExitStatus printed =
        print_text(options.json ? status.dump(-1, ' ', false, OrderedJson::error_handler_t::replace) + "\n"
                                : status_text(status) + verdict_text(verdict));
    if (printed != ExitStatus::kOk || well) return printed;
    return has_reached_any(replies) ? ExitStatus::kRefused : ExitStatus::kUnreachable;
  }
}

}  // namespace walrus::cli
