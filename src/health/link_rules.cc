#include <fmt/core.h>

#include <algorithm>

#include "health/rules.h"

namespace walrus::health {
namespace {

/// The nodes notice a death, or a return, at slightly different times.
constexpr std::int64_t kLinkSettlesWithinMs = 2'000;
constexpr std::int64_t kCorruptionShownMs = 600'000;

using Answers = std::vector<const NodeFacts*>;

const LinkFacts* find_link(const Answers& nodes, NodeId from, NodeId to) {
  const auto node = std::ranges::find(nodes, from, &NodeFacts::id);
  if (node == nodes.end()) return nullptr;
  const auto link = std::ranges::find((*node)->links, to, &LinkFacts::peer);
  return link != (*node)->links.end() ? &*link : nullptr;
}

/// A link to a node that does not run is not to blame.
bool is_known_to_run(const Answers& nodes, NodeId peer) {
  return std::ranges::any_of(nodes, [&](const NodeFacts* node) {
    if (node->id == peer) return node->uptime_ms >= kLinkSettlesWithinMs;
    const LinkFacts* const link = find_link(nodes, node->id, peer);
    return link != nullptr && (link->state == LinkState::kLosesLargePackets ||
                               (works(link->state) && link->since_ms >= kLinkSettlesWithinMs));
  });
}

Finding broken_link(NodeId from, const LinkFacts& link, bool both_ways) {
  const NodeId to = link.peer;
  if (link.state == LinkState::kLosesLargePackets) {
    return {kind("link_broken"),
            both_ways ? fmt::format("large packets between node {} and node {} are lost", from, to)
                      : fmt::format("large packets from node {} to node {} are lost", from, to),
            "Small ones arrive. Check the MTU of both machines and of all tunnels between them."};
  }
  if (link.state == LinkState::kNoAnswer) {
    return {kind("link_broken"),
            both_ways ? fmt::format("node {} and node {} get no answers from each other", from, to)
                      : fmt::format("node {} gets no answers from node {}", from, to),
            "They are connected. Check the network for lost packets, and both nodes for a disk that hangs."};
  }
  return {kind("link_broken"),
          (both_ways ? fmt::format("node {} and node {} cannot connect to each other", from, to)
                     : fmt::format("node {} cannot connect to node {}", from, to)) +
              (link.cause.empty() ? "" : ": " + link.cause),
          link.cause.contains("large packets")
              ? "Both run. Check the MTU of both machines and of all tunnels between them."
              : "Both run. Check the firewalls and routes between them, and the address and port that each advertises "
                "to other nodes."};
}

}  // namespace

std::set<NodeId> check_links(const Answers& nodes, Findings& findings) {
  std::set<NodeId> cut_off;
  const auto is_shown = [&](const LinkFacts& link) {
    return link.state == LinkState::kUnstable ||
           (!works(link.state) && link.since_ms >= kLinkSettlesWithinMs && is_known_to_run(nodes, link.peer));
  };
  for (const NodeFacts* node : nodes) {
    for (const LinkFacts& link : node->links) {
      if (link.corrupt_frames > 0 && link.corrupt_ms_ago < kCorruptionShownMs) {
        findings.push_back({kind("link_corrupts"),
                            fmt::format("node {} has received {} from node {}", node->id,
                                        counted(link.corrupt_frames, "corrupt frame"), link.peer),
                            "Checksums have kept them out. Check the memory, network cards and switches of both."});
      }
      if (!is_shown(link)) continue;
      const LinkFacts* const back = find_link(nodes, link.peer, node->id);
      const bool both_ways = back != nullptr && back->state == link.state && is_shown(*back);
      if (both_ways && link.peer < node->id) continue;
      if (link.state == LinkState::kUnstable) {
        findings.push_back({kind("link_unstable"),
                            fmt::format("the link between node {} and node {} keeps failing", node->id, link.peer),
                            "Check the network for lost packets, and both machines for long pauses."});
        continue;
      }
      findings.push_back(broken_link(node->id, link, both_ways));
      findings.back().advice += " Until then, stop no other node.";
      cut_off.insert({node->id, link.peer});
    }
  }
  return cut_off;
}

}  // namespace walrus::health
