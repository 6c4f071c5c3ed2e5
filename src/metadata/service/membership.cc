#include "metadata/service/membership.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "metadata/state/nodes/racks.h"

namespace walrus::metadata {
namespace {

using Kind = MembershipStep::Kind;

constexpr std::size_t kThreeRacks = 3;

/// The nodes are in three racks, two of which have a single node. Of more than three voters, the third rack would have
/// at least half.
bool needs_one_voter_per_rack(const Nodes& nodes) {
  std::map<std::string_view, std::size_t> racks;
  for (const auto& [id, node] : nodes) {
    if (node.state != NodeState::kRemoved) ++racks[node.rack];
  }
  const auto single = std::ranges::count_if(racks, [](const auto& rack) { return rack.second == 1; });
  return racks.size() == kThreeRacks && !racks.contains("") && single >= 2;
}

bool belongs(const raft::Member& member, const std::map<NodeId, NodeInfo>& nodes) {
  const auto node = nodes.find(member.node_id);
  if (node == nodes.end()) return true;  // its UpsertNode is not applied yet
  return node->second.raft_id == member.raft_id && node->second.state != NodeState::kRemoved;
}

/// Whether a majority of the voters is available. New members count as soon as the leader appends their entry.
bool has_quorum(const raft::Members& members, RaftId leader, const std::function<bool(RaftId)>& caught_up) {
  const auto available = std::ranges::count_if(members, [&](const raft::Member& member) {
    return member.role == raft::MemberRole::kVoter && (member.raft_id == leader || caught_up(member.raft_id));
  });
  return static_cast<std::size_t>(available) > raft::count_voters(members) / 2;
}

std::optional<MembershipStep> removal(const raft::Members& members, const std::map<NodeId, NodeInfo>& nodes,
                                      RaftId leader, const std::function<bool(RaftId)>& caught_up) {
  const auto leaves = [&](const raft::Member& member) { return !belongs(member, nodes); };
  // Members that do not respond are removed first: the others can still agree.
  auto gone = std::ranges::find_if(members, [&](const raft::Member& member) {
    return leaves(member) && member.raft_id != leader && !caught_up(member.raft_id);
  });
  if (gone == members.end()) gone = std::ranges::find_if(members, leaves);
  if (gone == members.end()) return std::nullopt;
  if (gone->raft_id == leader) {
    // The last voter cannot be removed: no voter would be left to commit that.
    return MembershipStep{raft::count_voters(members) > 1 ? Kind::kHandOver : Kind::kNothing, {}};
  }
  MembershipStep step{Kind::kChange, members};
  step.members.erase(step.members.begin() + (gone - members.begin()));
  if (!has_quorum(step.members, leader, caught_up)) return std::nullopt;
  return step;
}

std::optional<MembershipStep> addition(const raft::Members& members, const std::map<NodeId, NodeInfo>& nodes) {
  if (members.size() >= limits::kMaxNodes) return std::nullopt;
  for (const auto& [id, node] : nodes) {
    // A node with a new disk waits until its old member has left: libraft refuses duplicate addresses.
    const auto same = [&](const raft::Member& member) {
      return member.node_id == id || member.raft_id == node.raft_id;
    };
    if (node.state == NodeState::kRemoved || std::ranges::any_of(members, same)) continue;
    MembershipStep step{Kind::kChange, members};
    step.members.push_back({node.raft_id, id, node.peer_address, raft::MemberRole::kObserver});
    return step;
  }
  return std::nullopt;
}

/// Without those that are about to leave the group.
std::vector<NodeId> voters_of(const raft::Members& members, const Nodes& nodes) {
  std::vector<NodeId> voters;
  for (const raft::Member& member : members) {
    if (member.role == raft::MemberRole::kVoter && belongs(member, nodes)) voters.push_back(member.node_id);
  }
  return voters;
}

/// Of the members that could vote, the first one from the rack with the fewest voters.
std::optional<NodeId> next_voter(const raft::Members& members, const Nodes& nodes,
                                 const std::function<bool(RaftId)>& caught_up) {
  std::vector<NodeId> ready;
  for (const raft::Member& member : members) {
    const auto node = nodes.find(member.node_id);
    if (member.role == raft::MemberRole::kVoter || node == nodes.end()) continue;
    if (node->second.stays() && caught_up(member.raft_id)) ready.push_back(member.node_id);
  }
  spread_over_racks(nodes, ready, voters_of(members, nodes));
  return ready.empty() ? std::nullopt : std::optional(ready.front());
}

MembershipStep with_role(const raft::Members& members, NodeId node, raft::MemberRole role) {
  MembershipStep step{Kind::kChange, members};
  std::ranges::find(step.members, node, &raft::Member::node_id)->role = role;
  return step;
}

std::optional<MembershipStep> promotion(const raft::Members& members, const Nodes& nodes,
                                        const std::function<bool(RaftId)>& caught_up) {
  if (raft::count_voters(members) >= limits::kMaxVoters) return std::nullopt;
  const std::optional<NodeId> node = next_voter(members, nodes, caught_up);
  if (!node) return std::nullopt;
  const std::vector<NodeId> voters = voters_of(members, nodes);
  if (needs_one_voter_per_rack(nodes) && voters.size() >= kThreeRacks && count_in_rack(nodes, voters, *node) > 0) {
    return std::nullopt;
  }
  return with_role(members, *node, raft::MemberRole::kVoter);
}

/// Demotes a voter in favour of a member whose rack has two voters fewer than its own, or to leave one voter in each of
/// three racks. Voters that do not respond go first.
std::optional<MembershipStep> demotion(const raft::Members& members, const Nodes& nodes, RaftId leader,
                                       const std::function<bool(RaftId)>& caught_up) {
  if (!has_racks(nodes)) return std::nullopt;
  const std::vector<NodeId> voters = voters_of(members, nodes);
  std::size_t most_in_a_rack = 1;
  if (!needs_one_voter_per_rack(nodes) || count_racks(nodes, voters) < kThreeRacks) {
    const std::optional<NodeId> waiting = next_voter(members, nodes, caught_up);
    if (!waiting) return std::nullopt;
    most_in_a_rack += count_in_rack(nodes, voters, *waiting);
  }
  for (const bool responds : {false, true}) {
    for (const NodeId voter : in_fullest_racks(nodes, voters)) {
      if (count_in_rack(nodes, voters, voter) <= most_in_a_rack) break;
      const RaftId id = std::ranges::find(members, voter, &raft::Member::node_id)->raft_id;
      if (id == leader || caught_up(id) != responds) continue;
      MembershipStep step = with_role(members, voter, raft::MemberRole::kObserver);
      if (has_quorum(step.members, leader, caught_up)) return step;
    }
  }
  return std::nullopt;
}

}  // namespace

MembershipStep next_membership_step(const raft::Members& members, const std::map<NodeId, NodeInfo>& nodes,
                                    RaftId leader, const std::function<bool(RaftId)>& caught_up) {
  // The voter that must leave may be unresponsive, so another one is promoted first if one is ready.
  if (auto step = promotion(members, nodes, caught_up)) return *step;
  if (auto step = removal(members, nodes, leader, caught_up)) return *step;
  if (auto step = addition(members, nodes)) return *step;
  if (auto step = demotion(members, nodes, leader, caught_up)) return *step;
  return {};
}

std::optional<std::size_t> max_replicas_while_growing(const std::map<NodeId, NodeInfo>& nodes) {
  std::size_t voters = 0;
  std::size_t waiting = 0;
  for (const auto& [id, node] : nodes) {
    if (node.voter) {
      ++voters;
    } else if (node.stays()) {
      ++waiting;
    }
  }
  const std::size_t wanted = needs_one_voter_per_rack(nodes) ? kThreeRacks : limits::kMaxVoters;
  if (waiting == 0 || voters >= wanted) return std::nullopt;
  return voters;
}

}  // namespace walrus::metadata
