#include "health/judge.h"

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

#include "health/rules.h"

namespace walrus::health {
namespace {

constexpr std::int64_t kClockToleranceMs = 2'000;

bool is_marked_down(NodeId node, const NodeFacts& newest) {
  return std::ranges::any_of(newest.cluster.members, [node](const auto& one) { return one.id == node && !one.up; });
}

/// The cluster goes on without the node.
bool is_left_out(const NodeFacts& node, const NodeFacts& newest) {
  return newest.has_leader && !newest.is_detached && is_marked_down(node.id, newest);
}

bool is_suspended_alone(const NodeFacts& node, const NodeFacts& newest) {
  return newest.has_leader && !newest.is_detached &&
         std::ranges::count(node.problems, "raft_suspended", &ReportedProblem::kind) > 0;
}

void check_failure(const Survey::Failure& failure, const NodeFacts* newest, Findings& findings) {
  if (newest != nullptr && is_marked_down(failure.node, *newest)) return;
  const std::string who = failure.address.empty() ? fmt::format("node {}", failure.node) : failure.address;
  if (failure.refused) {
    findings.push_back({kind("refused"), fmt::format("the request to {} is refused: {}", who, failure.cause),
                        "The node runs, but its health is unknown. If a certificate is the cause, renew it or check "
                        "--tls-ca. Otherwise log in as a user with the ACL `describe cluster`."});
  } else {
    findings.push_back({kind("no_answer"),
                        who + " does not answer" + (failure.cause.empty() ? "" : ": " + failure.cause),
                        "Check that it runs, can be reached, and has joined its cluster."});
  }
}

void check_clock(const Survey::Answer& answer, const std::string& caller, Findings& findings) {
  const std::int64_t off_ms = std::abs(answer.clock_ahead_ms);
  if (off_ms <= kClockToleranceMs) return;
  findings.push_back(
      {kind("clock_skew"),
       fmt::format("the clock of node {} is {:.1f} s {} that of {}", answer.facts.id,
                   static_cast<double>(off_ms) / 1'000, answer.clock_ahead_ms > 0 ? "ahead of" : "behind", caller),
       "Synchronize the clocks: records get their timestamps from them."});
}

/// A node that the cluster still takes for up has not answered, so the cluster may count on a dead one.
bool misses_a_failure(const Survey& survey, const ClusterFacts& cluster) {
  return !survey.failures.empty() && std::ranges::any_of(cluster.members, [&](const ClusterFacts::Member& member) {
    return member.up &&
           std::ranges::none_of(survey.answers, [&](const auto& one) { return one.facts.id == member.id; });
  });
}

/// The cluster counts the replicas that its metadata lists, which does not know their damage.
bool misses_damage(const std::vector<const NodeFacts*>& members, const ClusterFacts& cluster) {
  const auto is_damage = [](const ReportedProblem& one) {
    return one.kind == "bad_replica" || one.kind == "unreadable";
  };
  return cluster.tolerance && cluster.tolerance->nodes > 0 &&
         std::ranges::any_of(members, [&](const auto* node) { return std::ranges::any_of(node->problems, is_damage); });
}

bool is_in_other_cluster(const NodeFacts& node, const NodeFacts& member) {
  return !node.cluster_id.empty() && !member.cluster_id.empty() &&
         std::tie(node.cluster_id, node.test_copy) != std::tie(member.cluster_id, member.test_copy);
}

Finding other_cluster(const NodeFacts& node, const NodeFacts& member) {
  if (node.cluster_id != member.cluster_id) {
    return {kind("other_cluster"), fmt::format("node {} belongs to another cluster", node.id),
            "Check the addresses. After a restore, stop the nodes of the old cluster, which may include the one that "
            "was asked. A node that starts without its volume founds a cluster if it lacks --join, or has "
            "--restore-from: stop it, and mount the volume or let it join."};
  }
  const auto name = [](const NodeFacts& one) {
    return one.test_copy.empty() ? "the original" : "the test copy " + one.test_copy;
  };
  return {kind("other_cluster"),
          fmt::format("at the address of node {} runs {}, and node {} belongs to {}", node.id, name(node), member.id,
                      name(member)),
          "Check --test-copy of both. Clients that use that address reach the wrong cluster."};
}

std::size_t count_warnings(const Findings& findings) {
  return static_cast<std::size_t>(
      std::ranges::count_if(findings, [](const Finding& one) { return one.kind.severity == Severity::kWarning; }));
}

std::string sentence(std::string text) {
  if (!text.ends_with('.')) text += '.';
  const bool begins_with_address = text.find(':') < text.find(' ');
  if (!begins_with_address) text[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(text[0])));
  return text;
}

}  // namespace

const NodeFacts* Survey::newest() const {
  // Among equals, a node that is cut off takes all others for down, and an older version tells less.
  const auto best = std::ranges::max_element(answers, {}, [this](const Answer& answer) {
    const NodeFacts& node = answer.facts;
    const auto is_in_same_cluster = [&](const Answer& other) {
      return !node.cluster_id.empty() && !other.facts.cluster_id.empty() && !is_in_other_cluster(other.facts, node);
    };
    const auto named = std::ranges::count_if(
        answers, [&](const Answer& other) { return other.was_named && is_in_same_cluster(other); });
    return std::tuple(named, std::ranges::count_if(answers, is_in_same_cluster), node.cluster.metadata_version,
                      node.has_leader, node.known_level);
  });
  return best == answers.end() ? nullptr : &best->facts;
}

Verdict judge(const Survey& survey) {
  const NodeFacts* const newest = survey.newest();
  Findings findings;
  std::set<std::string> versions;
  for (const Survey::Failure& failure : survey.failures) check_failure(failure, newest, findings);
  std::vector<const NodeFacts*> members;
  for (const Survey::Answer& answer : survey.answers) {
    if (!is_in_other_cluster(answer.facts, *newest)) members.push_back(&answer.facts);
  }
  AbsentNodes absent{.cut_off = check_links(members, findings), .suspended = {}};
  for (const NodeFacts* node : members) {
    // A link that comes and goes may work at this moment.
    const auto has_failed = [](const LinkFacts& link) { return link.failures > 0; };
    if (is_left_out(*node, *newest) && std::ranges::any_of(node->links, has_failed)) absent.cut_off.insert(node->id);
    if (is_suspended_alone(*node, *newest)) absent.suspended.insert(node->id);
  }
  for (const Survey::Answer& answer : survey.answers) {
    if (is_in_other_cluster(answer.facts, *newest)) {
      findings.push_back(other_cluster(answer.facts, *newest));
      continue;
    }
    check_node(answer.facts, is_left_out(answer.facts, *newest), absent, findings);
    check_clock(answer, survey.caller, findings);
    versions.insert(answer.facts.version);
  }
  if (newest != nullptr) check_cluster(*newest, absent, findings);
  if (newest != nullptr && !newest->test_copy.empty()) {
    findings.push_back({kind("test_copy"), "this cluster is the test copy " + newest->test_copy,
                        "It makes no backup. If it is meant to be the original, delete the file `test_copy` of each "
                        "node, and start them without --test-copy."});
  }
  if (versions.size() > 1) {
    findings.push_back({kind("versions_differ"), "The nodes run different versions.", "Finish the upgrade."});
  }
  const bool knows_tolerance =
      newest != nullptr && !misses_a_failure(survey, newest->cluster) && !misses_damage(members, newest->cluster);
  Verdict verdict{.tolerance = knows_tolerance ? newest->cluster.tolerance : std::nullopt};
  for (const Severity severity : {Severity::kCritical, Severity::kError, Severity::kWarning}) {
    std::ranges::copy_if(findings, std::back_inserter(verdict.findings),
                         [severity](const Finding& one) { return one.kind.severity == severity; });
  }
  return verdict;
}

std::int64_t clock_ahead_ms(std::int64_t clock_ms, std::int64_t asked_ms, std::int64_t answered_ms) {
  return clock_ms - std::clamp(clock_ms, std::min(asked_ms, answered_ms), answered_ms);
}

bool Verdict::well() const { return count_warnings(findings) == findings.size(); }

std::string Verdict::summary() const {
  if (findings.empty()) return "All is well";
  if (well()) return "All is well for now, with " + counted(findings.size(), "warning");
  return counted(findings.size() - count_warnings(findings), "problem");
}

std::string tolerance_text(const Tolerance& tolerance) {
  if (tolerance.nodes == 0) return "none";
  std::string text = counted(tolerance.nodes, "node");
  if (tolerance.racks.empty()) return tolerance.vital_racks.empty() ? text : text + ", but no whole rack";
  if (tolerance.vital_racks.empty()) return text + ", or any one rack";
  return fmt::format("{}, or rack {}, but not rack {}", text, fmt::join(tolerance.racks, " or "),
                     fmt::join(tolerance.vital_racks, " or "));
}

nlohmann::ordered_json tolerance_json(const std::optional<Tolerance>& tolerance) {
  if (!tolerance) return nullptr;
  return {{"nodes", tolerance->nodes},
          {"voters", tolerance->voters},
          {"partitions_at_risk", tolerance->partitions_at_risk},
          {"racks", tolerance->racks},
          {"vital_racks", tolerance->vital_racks},
          {"too_large", tolerance->too_large},
          {"text", tolerance_text(*tolerance)}};
}

nlohmann::ordered_json verdict_json(const Verdict& verdict) {
  auto findings = nlohmann::ordered_json::array();
  for (const Finding& finding : verdict.findings) {
    findings.push_back({{"kind", finding.kind.name},
                        {"severity", kSeverityNames[std::to_underlying(finding.kind.severity)]},
                        {"text", sentence(finding.text)},
                        {"advice", finding.advice},
                        {"subject", finding.kind.subject}});
  }
  return {{"well", verdict.well()},
          {"summary", verdict.summary()},
          {"tolerance", tolerance_json(verdict.tolerance)},
          {"findings", std::move(findings)}};
}

}  // namespace walrus::health
