#include "controller/liveness.h"

#include <algorithm>
#include <utility>

namespace walrus::controller {
namespace {

bool is_slowness(metadata::Degradation degradation) {
  return degradation == metadata::Degradation::kDiskSlow || degradation == metadata::Degradation::kStarved;
}

}  // namespace

void Liveness::heard(NodeId node, io::TimePoint now, metadata::Degradation degradation, std::vector<NodeId> unheard) {
  const auto before = heard_.find(node);
  const bool gap = before == heard_.end() || 2 * (now - before->second.at) > suspect_after_;
  const io::TimePoint steady_since = gap ? now : before->second.steady_since;
  heard_[node] = {.at = now, .steady_since = steady_since, .degradation = degradation, .unheard = std::move(unheard)};
}

/// Some nodes do not hear a node that has just died or come back, although no link is broken.
bool Liveness::is_steady(const Heard& heard, io::TimePoint now) const {
  return 2 * (now - heard.at) <= suspect_after_ && now - heard.steady_since >= suspect_after_;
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

std::optional<metadata::Degradation> Liveness::degradation(NodeId node, io::TimePoint now) const {
  const auto it = heard_.find(node);
  if (it == heard_.end()) return std::nullopt;
  const metadata::Degradation reported = it->second.degradation;
  const auto slow =
      std::ranges::count_if(heard_, [](const auto& each) { return is_slowness(each.second.degradation); });
  if (reported != metadata::Degradation::kNone && (!is_slowness(reported) || 2 * slow < std::ssize(heard_))) {
    return reported;
  }
  // Of the two ends of a broken link the one with more broken links is at fault. In a tie both are at fault: the
  // clients of each must reach all leaders.
  const std::vector<NodeId> others = cut_from(node, now);
  const bool at_fault =
      std::ranges::any_of(others, [&](NodeId other) { return cut_from(other, now).size() <= others.size(); });
  return at_fault ? metadata::Degradation::kCutOff : metadata::Degradation::kNone;
}

}  // namespace walrus::controller
