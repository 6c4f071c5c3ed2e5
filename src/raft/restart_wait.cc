#include "raft/restart_wait.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/planted_bug.h"

namespace walrus::raft {
namespace {

/// Nodes that are started together have heard of each other by then.
constexpr auto kUsualRestartWait = std::chrono::seconds(3);

}  // namespace

void RestartWait::begin(io::TimePoint now, io::Duration limit) {
  if (planted(PlantedBug::kRaftSkipsRestartWait)) return;
  until_ = now + limit;
  log_after_ = now + kUsualRestartWait;
}

void RestartWait::skip(NodeId node) {
  if (skipped_.size() < limits::kMaxNodes) skipped_.insert(node);
  last_entries_.erase(node);
}

bool RestartWait::drops(const Message& message, const Members& members, LastEntry own, io::TimePoint now) {
  const bool asks = message.type == Message::Type::kRequestVote;
  const bool grants = message.type == Message::Type::kRequestVoteResult && message.granted;
  if (now >= until_ || !(asks || grants)) return false;
  const LastEntry candidate = asks ? LastEntry{.term = message.index_term, .index = message.index} : own;
  const Member* sender = find_member(members, message.from);
  if (sender != nullptr && sender->role == MemberRole::kVoter) {
    // A voter that grants its vote has no better log than this member.
    last_entries_[sender->node_id] = asks ? candidate : LastEntry();
  }
  if (const std::vector<NodeId> silent = awaited(members, message.to, now); !silent.empty()) {
    code_probe<"a restarted member waits for the other voters">();
    if (now < log_after_) return true;
    log_after_ = io::TimePoint::max();
    log::warn(
        "raft: after its restart this node does not vote until it hears from node {}, or --restart-wait-s has passed",
        fmt::join(silent, " and node "));
    return true;
  }
  return std::ranges::any_of(last_entries_, [&](const auto& known) { return known.second > candidate; });
}

std::vector<NodeId> RestartWait::awaited(const Members& members, RaftId self, io::TimePoint now) const {
  std::vector<NodeId> nodes;
  if (now >= until_) return nodes;
  for (const Member& member : members) {
    const bool counts = member.role == MemberRole::kVoter && member.raft_id != self;
    if (counts && !last_entries_.contains(member.node_id) && !skipped_.contains(member.node_id)) {
      nodes.push_back(member.node_id);
    }
  }
  return nodes;
}

}  // namespace walrus::raft
