#include "stats/findings.h"

#include <fmt/core.h>

#include <string>
#include <utility>
#include <vector>

namespace walrus::stats {
namespace {

health::NodeFacts facts_of(const NodeMetrics& own) {
  return health::parse_facts(metrics_json(own)).value_or(health::NodeFacts());
}

health::NodeFacts facts_of(NodeId id, const Report& report) {
  if (auto facts = health::parse_facts(report.metrics())) return *std::move(facts);
  // Versions before 0.4 send only these fields.
  health::NodeFacts facts{.id = id,
                          .version = report.version(),
                          .clock_ms = report.clock_ms(),
                          .disk = {.size_bytes = report.disk_size_bytes(), .free_bytes = report.disk_free_bytes()},
                          .oidc_error = report.oidc_error()};
  if (report.certificate_expires() != 0) facts.certificates.push_back({.expires = report.certificate_expires()});
  for (const ReportedProblem& one : report.problems()) {
    facts.problems.push_back(
        {.kind = std::string(one.kind() < kProblemKindNames.size() ? kProblemKindNames[one.kind()] : ""),
         .problem = {static_cast<ProblemKind>(one.kind()),
                     one.cause(),
                     one.advice(),
                     {one.partition_count(), {one.partitions().begin(), one.partitions().end()}}}});
  }
  return facts;
}

void hide_partitions(std::vector<health::ReportedProblem>& problems,
                     const std::function<bool(std::string_view)>& may_see) {
  for (health::ReportedProblem& reported : problems) {
    std::erase_if(reported.problem.partitions.names, [&](std::string_view partition) {
      return !may_see(metadata::topic_of_partition_name(partition).value_or(partition));
    });
  }
}

}  // namespace

health::Verdict judge_cluster(const metadata::View& view, const NodeMetrics& own, const ClusterFigures& figures,
                              const std::function<bool(std::string_view)>& may_see) {
  const NodeId self = own.raft.node_id;
  health::Survey survey{.answers = {{.facts = facts_of(own)}}, .caller = fmt::format("node {}", self)};
  for (const auto& [id, node] : view.nodes()) {
    if (id == self || node.state == metadata::NodeState::kRemoved) continue;
    const auto& reports = node.state == metadata::NodeState::kDown ? figures.reports_of_down : figures.reports;
    const auto report = reports.find(id);
    if (report == reports.end()) {
      survey.failures.push_back({.node = id});
    } else {
      survey.answers.push_back(
          {facts_of(id, report->second),
           health::clock_ahead_ms(report->second.clock_ms(), figures.asked_ms, figures.answered_ms)});
    }
  }
  for (health::Survey::Answer& answer : survey.answers) {
    hide_partitions(answer.facts.problems, may_see);
    hide_partitions(answer.facts.cluster.problems, may_see);
  }
  return health::judge(survey);
}

health::Verdict judge_alone(const NodeMetrics& own) { return health::judge({.answers = {{.facts = facts_of(own)}}}); }

}  // namespace walrus::stats
