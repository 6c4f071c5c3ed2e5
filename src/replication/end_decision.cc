#include "replication/end_decision.h"

#include <algorithm>
#include <vector>

#include "base/planted_bug.h"
#include "replication/quorum.h"
#include "replication/segment_recovery.h"

namespace walrus::replication {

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
  if (!own || ends.size() < needed) return std::nullopt;
  DecidedEnd decided = planted(PlantedBug::kSmallestEnd) ? *std::ranges::min_element(ends, {}, &DecidedEnd::end)
                                                         : *std::ranges::max_element(ends, {}, &DecidedEnd::end);
  decided.end = std::max(decided.end, options.base);
  return decided;
}

bool may_end_at(const RecoveryOptions& options, const FenceResponses& responses, Offset end) {
  const auto has_no_more = [end](const auto& entry) {
    return !entry.second.suspect && entry.second.durable_end <= end;
  };
  const std::size_t replicas = options.replicas.size();
  return static_cast<std::size_t>(std::ranges::count_if(responses, has_no_more)) > replicas - ack_quorum(replicas);
}

std::size_t needed_holders(const RecoveryOptions& options, const FenceResponses& responses) {
  const auto suspect = static_cast<std::size_t>(
      std::ranges::count_if(responses, [](const auto& entry) { return entry.second.suspect; }));
  return std::min(ack_quorum(options.replicas.size()), options.replicas.size() - options.gone.size() - suspect);
}

}  // namespace walrus::replication
