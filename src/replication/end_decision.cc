#include "replication/end_decision.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "base/planted_bug.h"
#include "replication/quorum.h"
#include "replication/segment_recovery.h"

namespace walrus::replication {
namespace {

/// Whether E-Q+1 sound replicas have given a response that satisfies `in_this_way`.
bool enough_respond(const RecoveryOptions& options, const FenceResponses& responses, const auto& in_this_way) {
  const auto does = [&](NodeId node) {
    const auto found = responses.find(node);
    return found != responses.end() && !found->second.suspect && in_this_way(found->second);
  };
  const std::size_t replicas = options.replicas.size();
  return static_cast<std::size_t>(std::ranges::count_if(options.replicas, does)) > replicas - ack_quorum(replicas);
}

/// Whether E-Q+1 sound replicas have surely forgotten nothing in a restart, and end at or before `end`.
bool enough_know_their_end(const RecoveryOptions& options, const FenceResponses& responses, Offset end) {
  return enough_respond(options, responses,
                        [end](const FenceResponse& each) { return !each.restarted && each.durable_end <= end; });
}

bool is_silent(const RecoveryOptions& options, const FenceResponses& responses, NodeId node) {
  return !responses.contains(node) && std::ranges::find(options.gone, node) == options.gone.end();
}

}  // namespace

std::vector<NodeId> awaited_after_restart(const RecoveryOptions& options, const FenceResponses& responses) {
  std::vector<NodeId> nodes;
  if (planted(PlantedBug::kReplicaSkipsRestartWait)) return nodes;
  if (enough_know_their_end(options, responses, Offset(UINT64_MAX))) return nodes;
  const auto waits = [](const auto& entry) { return !entry.second.suspect && entry.second.waits; };
  if (std::ranges::none_of(responses, waits)) return nodes;
  std::ranges::copy_if(options.replicas, std::back_inserter(nodes),
                       [&](NodeId node) { return is_silent(options, responses, node); });
  return nodes;
}

bool is_confirmed(const RecoveryOptions& options, const FenceResponses& responses, Offset end) {
  const auto may_have_more = [&](NodeId node) {
    return is_silent(options, responses, node) || (responses.contains(node) && responses.at(node).durable_end > end);
  };
  const auto was_restarted = [&](NodeId node) { return responses.contains(node) && responses.at(node).restarted; };
  return enough_know_their_end(options, responses, end) || std::ranges::none_of(options.replicas, was_restarted) ||
         std::ranges::none_of(options.replicas, may_have_more);
}

bool counts(const RecoveryOptions& options, const FenceResponse& response) {
  return !response.suspect || options.lose_data;
}

std::optional<DecidedEnd> decide_end(const RecoveryOptions& options, const FenceResponses& responses) {
  const std::size_t replicas = options.replicas.size();
  std::size_t needed = planted(PlantedBug::kOneFenceAnswer) ? 1 : replicas - ack_quorum(replicas) + 1;
  // Any replica may have records that a damaged one has lost. That holds even if no response is suspect: an earlier
  // attempt may have quarantined the damaged files, and that replica is empty and sound since.
  if (options.lose_data) needed = replicas - options.gone.size();
  std::vector<DecidedEnd> ends;
  for (const auto& [node, response] : responses) {
    if (counts(options, response)) ends.push_back({.end = response.durable_end, .source = node});
  }
  const bool own = std::ranges::find(ends, options.self, &DecidedEnd::source) != ends.end();
  if (!own || ends.size() < needed || !awaited_after_restart(options, responses).empty()) return std::nullopt;
  DecidedEnd decided = planted(PlantedBug::kSmallestEnd) ? *std::ranges::min_element(ends, {}, &DecidedEnd::end)
                                                         : *std::ranges::max_element(ends, {}, &DecidedEnd::end);
  decided.end = std::max(decided.end, options.base);
  return decided;
}

bool may_end_at(const RecoveryOptions& options, const FenceResponses& responses, Offset end) {
  return enough_respond(options, responses, [end](const FenceResponse& each) { return each.durable_end <= end; });
}

std::size_t needed_holders(const RecoveryOptions& options, const FenceResponses& responses) {
  const auto suspect = static_cast<std::size_t>(
      std::ranges::count_if(responses, [](const auto& entry) { return entry.second.suspect; }));
  return std::min(ack_quorum(options.replicas.size()), options.replicas.size() - options.gone.size() - suspect);
}

}  // namespace walrus::replication
