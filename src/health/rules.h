// The rules that judge() applies. Private to this module.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "health/facts.h"
#include "health/finding.h"

namespace walrus::health {

using Findings = std::vector<Finding>;

/// Nodes that run, although they may be taken for down.
struct AbsentNodes {
  std::set<NodeId> cut_off;
  std::set<NodeId> suspended;  ///< from Raft, while the others have a leader
};

/// Adds what is wrong with the node itself. `is_left_out`: nodes that have a Raft leader take it for down.
void check_node(const NodeFacts& node, bool is_left_out, const AbsentNodes& absent, Findings& findings);
/// Adds what is wrong with the cluster, as this node sees it.
void check_cluster(const NodeFacts& node, const AbsentNodes& absent, Findings& findings);
/// Adds what is wrong with the links of these nodes. Returns the nodes that run, and are at an end of a broken link.
std::set<NodeId> check_links(const std::vector<const NodeFacts*>& nodes, Findings& findings);

/// `prefix` begins each text.
inline void add_reported(const std::vector<ReportedProblem>& problems, const std::string& prefix, Findings& findings) {
  for (const auto& [name, problem] : problems) {
    const Kind* const known = find_kind(name);
    findings.push_back({known != nullptr ? *known : kind("unknown"), prefix + problem.text(), problem.advice});
  }
}

/// "1 node", "2 nodes"
inline std::string counted(auto count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace walrus::health
