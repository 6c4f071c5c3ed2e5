#include "stats/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string_view>

#include "admin/transactions.h"
#include "base/limits.h"

namespace walrus::stats {
namespace {

constexpr std::int64_t kClockToleranceMs = 2'000;
constexpr std::int64_t kSecondsPerDay = 86'400;
constexpr std::int64_t kCertificateWarningDays = 30;
constexpr std::uint64_t kLowDiskShare = 10;
constexpr std::int64_t kLongTransactionMinutes = 5;

std::string counted(std::uint64_t count, std::string_view one, std::string_view several) {
  return fmt::format("{} {}", count, count == 1 ? one : several);
}

void check_report(NodeId id, const Report& report, const ClusterFigures& figures, std::vector<Finding>& findings) {
  if (report.disk_free_bytes() < report.disk_size_bytes() / kLowDiskShare) {
    findings.push_back({.text = fmt::format("The disk of node {} is more than 90 % full.", id),
                        .advice = "Shorten the retention of large topics, or enlarge the disk."});
  }
  const std::int64_t off_ms =
      report.clock_ms() -
      std::clamp(report.clock_ms(), std::min(figures.asked_ms, figures.answered_ms), figures.answered_ms);
  if (off_ms > kClockToleranceMs || off_ms < -kClockToleranceMs) {
    findings.push_back(
        {.text = fmt::format("The clock of node {} differs from this node's by {} s.", id, off_ms / 1'000),
         .advice = "Synchronize the clocks: records get their timestamps from them."});
  }
  if (!report.oidc_error().empty()) {
    findings.push_back(
        {.text = fmt::format("Node {} cannot read the keys of the identity provider: {}.", id, report.oidc_error()),
         .advice = "Passwords work, and for a day the keys that it has. A restart forgets those."});
  }
  const std::int64_t seconds_left = report.certificate_expires() - figures.answered_ms / 1'000;
  if (report.certificate_expires() != 0 && seconds_left < kCertificateWarningDays * kSecondsPerDay) {
    findings.push_back({.critical = seconds_left < 0,
                        .text = seconds_left < 0 ? fmt::format("The certificate of node {} has expired.", id)
                                                 : fmt::format("The certificate of node {} expires within {} days.", id,
                                                               seconds_left / kSecondsPerDay + 1),
                        .advice = "Replace its files; the node reads them again by itself."});
  }
}

void check_node(const metadata::NodeInfo& node, const ClusterFigures& figures, std::vector<Finding>& findings) {
  const auto report = figures.reports.find(node.id);
  if (node.state == metadata::NodeState::kDown) {
    findings.push_back({.text = fmt::format("Node {} is down.", node.id),
                        .advice = "Start it again, or remove it if it is gone for good."});
  } else if (report == figures.reports.end()) {
    findings.push_back(
        {.text = fmt::format("Node {} does not answer.", node.id),
         .advice = "Check that it runs and can be reached. A node of an older version reports no figures."});
  } else if (node.degradation != metadata::Degradation::kNone) {
    findings.push_back({.text = fmt::format("Node {} is degraded: {}.", node.id, metadata::reason_of(node.degradation)),
                        .advice = "Where they can, other nodes lead its partitions until the cause is gone."});
  }
  if (report != figures.reports.end()) check_report(node.id, report->second, figures, findings);
}

/// A kind that only a later version knows counts as a thread that does not respond: the node's state is unknown.
Problems problems_in(const Report& report) {
  Problems problems;
  for (const ReportedProblem& reported : report.problems()) {
    const bool is_known = reported.kind() < kProblemKindNames.size();
    problems.add({is_known ? static_cast<ProblemKind>(reported.kind()) : ProblemKind::kNotResponding,
                  reported.cause(),
                  reported.advice(),
                  {reported.partition_count(), {reported.partitions().begin(), reported.partitions().end()}}});
  }
  return problems;
}

}  // namespace

std::vector<Finding> find_problems(const metadata::View& view, const NodeMetrics& own, const ClusterFigures& figures,
                                   const std::function<bool(std::string_view)>& may_see) {
  std::vector<Finding> findings;
  const auto add_all = [&](Problems problems, const std::string& reporter) {
    hide_topics(problems, may_see);
    for (const Problem& problem : problems.list()) {
      findings.push_back({.critical = problem.critical(),
                          .text = reporter + problem.text() + ".",
                          .advice = problem.advice,
                          .subject = problem.partitions.count > 0 ? "topics" : "nodes"});
    }
  };
  if (!own.raft.leader_id) {
    findings.push_back(
        {.critical = true,
         .text = "This node knows no Raft leader.",
         .advice = "Start nodes until a majority of the voters is up. Until then nothing can be changed."});
  }
  add_all(own.health.problems, "");
  for (const auto& [id, report] : figures.reports) add_all(problems_in(report), fmt::format("Node {}: ", id));
  if (own.backup && !own.backup->error.empty()) {
    findings.push_back({.text = "The backup is held up: " + own.backup->error + ".",
                        .advice = "Writes go on, and it continues by itself once the cause is gone."});
  }
  for (const std::string& problem : own.backup ? own.backup->problems : std::vector<std::string>()) {
    findings.push_back({.text = problem, .advice = "`walrus-cli bucket list` shows what the bucket has."});
  }
  for (const auto& [id, node] : view.nodes()) {
    if (node.state != metadata::NodeState::kRemoved) check_node(node, figures, findings);
  }
  if (own.health.under_replicated > 0) {
    findings.push_back(
        {.text = counted(own.health.under_replicated, "partition is", "partitions are") + " under-replicated.",
         .advice = "The cluster restores the replicas by itself, once enough nodes are up.",
         .subject = "topics"});
  }
  const std::uint64_t percent = 100 * own.metadata_usage.bytes() / std::max<std::uint64_t>(own.metadata_budget, 1);
  if (percent >= limits::kMetadataWarningPercent) {
    findings.push_back({.critical = percent >= 99,
                        .text = fmt::format("The metadata takes {} % of its budget, most of it for {}.", percent,
                                            own.metadata_usage.largest()),
                        .advice = "At 100 %, new topics, groups and transactional ids are refused. Delete what is "
                                  "unused, or raise --metadata-bytes."});
  }
  const std::int64_t minutes = admin::open_transactions(view, figures.answered_ms).oldest_age_ms / 60'000;
  if (minutes >= kLongTransactionMinutes) {
    findings.push_back({.text = fmt::format("A transaction has been open for {} minutes.", minutes),
                        .advice = "Readers of its partitions wait for it. Check its producer, or abort it.",
                        .subject = "transactions"});
  }
  for (const admin::MirrorSummary& mirror : own.mirrors) {
    if (mirror.finding().empty()) continue;
    findings.push_back(
        {.text = mirror.finding(), .advice = "`walrus-cli mirror status` shows why.", .subject = "mirrors"});
  }
  std::vector<Finding> ordered;
  std::ranges::copy_if(findings, std::back_inserter(ordered), &Finding::critical);
  std::ranges::remove_copy_if(findings, std::back_inserter(ordered), &Finding::critical);
  return ordered;
}

}  // namespace walrus::stats
