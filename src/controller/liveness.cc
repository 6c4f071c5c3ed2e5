#include "controller/liveness.h"

#include <algorithm>
#include <utility>

namespace walrus::controller {
namespace {

/// Of the two ends of a bad link the one with more bad links is at fault. In a tie both are at fault: the clients of
/// each must reach all leaders. `bad_links(node)` gives their other ends.
bool is_at_fault(NodeId node, const auto& bad_links) {
  const std::vector<NodeId> others = bad_links(node);
  return std::ranges::any_of(others, [&](NodeId other) { return bad_links(other).size() <= others.size(); });
}

}  // namespace

void Liveness::heard(NodeId node, io::TimePoint now, metadata::Degradation degradation, std::vector<NodeId> unheard,
                     LinkReport links) {
  const auto before = heard_.find(node);
  const bool gap = before == heard_.end() || !is_recent(before->second, now);
  const io::TimePoint steady_since = gap ? now : before->second.steady_since;
  heard_[node] = {now, steady_since, degradation, std::move(unheard), std::move(links)};
}

bool Liveness::lost(NodeId node, io::TimePoint now) const {
  if (const auto heard = heard_.find(node); heard != heard_.end()) return now - heard->second.at > suspect_after_;
  const auto expected = expected_since_.find(node);
  return now - (expected != expected_since_.end() ? std::max(since_, expected->second) : since_) > suspect_after_;
}

/// Some nodes do not hear a node that has just died or come back, although no link is broken.
bool Liveness::is_steady(const Heard& heard, io::TimePoint now) const {
  return is_recent(heard, now) && now - heard.steady_since >= suspect_after_;
}

std::vector<NodeId> Liveness::cut_from(NodeId node, io::TimePoint now) const {
  const auto misses = [](const Heard& who, NodeId whom) { return std::ranges::count(who.unheard, whom) > 0; };
  const Heard& own = heard_.at(node);
  std::vector<NodeId> others;
  if (!is_steady(own, now)) return others;
  for (const auto& [id, other] : heard_) {
    if (is_steady(other, now) && (misses(own, id) || misses(other, node))) others.push_back(id);
  }
  return others;
}

std::vector<NodeId> Liveness::unstable_with(NodeId node, io::TimePoint now) const {
  const auto names = [](const Heard& who, NodeId whom) { return std::ranges::count(who.links.unstable, whom) > 0; };
  std::vector<NodeId> others;
  for (const auto& [id, other] : heard_) {
    if (alive(id, now) && (names(heard_.at(node), id) || names(other, node))) others.push_back(id);
  }
  return others;
}

bool Liveness::keeps_failing(NodeId node, io::TimePoint now) const {
  const auto has_seen_crashes = [&](const auto& other) {
    return alive(other.first, now) && std::ranges::count(other.second.links.crashing, node) > 0;
  };
  return std::ranges::any_of(heard_, has_seen_crashes) ||
         is_at_fault(node, [&](NodeId each) { return unstable_with(each, now); });
}

std::optional<metadata::Degradation> Liveness::degradation(NodeId node, io::TimePoint now) const {
  const auto it = heard_.find(node);
  if (it == heard_.end()) return std::nullopt;
  const metadata::Degradation reported = it->second.degradation;
  const auto slow =
      std::ranges::count_if(heard_, [](const auto& each) { return metadata::is_slowness(each.second.degradation); });
  if (reported != metadata::Degradation::kNone && (!metadata::is_slowness(reported) || 2 * slow < std::ssize(heard_))) {
    return reported;
  }
  if (is_at_fault(node, [&](NodeId each) { return cut_from(each, now); })) return metadata::Degradation::kCutOff;
  // If all nodes keep failing, none is better than another.
  const auto is_stable = [&](const auto& other) { return alive(other.first, now) && !keeps_failing(other.first, now); };
  const bool is_unstable = keeps_failing(node, now) && std::ranges::any_of(heard_, is_stable);
  if (is_unstable) return metadata::Degradation::kUnstable;
  // The links of a node that is falling silent, or has just come back and misses others, are not judged yet.
  const Heard& own = it->second;
  if (!is_recent(own, now) || (!is_steady(own, now) && !own.unheard.empty())) return std::nullopt;
  return metadata::Degradation::kNone;
}

}  // namespace walrus::controller
