#include "controller/raft_handover.h"

#include <utility>

#include "base/limits.h"

namespace walrus::controller {
namespace {

/// All nodes notice a dead one at about the same time, but their attempts to reach one that returns can be this far
/// apart.
constexpr auto kReconnectsDifferBy = 2 * limits::kPeerConnectTimeout;

}  // namespace

std::optional<NodeId> RaftHandover::next_leader(const metadata::View& view, const Liveness& liveness, NodeId self,
                                                io::TimePoint now) {
  std::size_t most = liveness.reached_by(self, now);
  if (most < std::exchange(reached_, most)) lost_at_ = now;
  std::optional<NodeId> best;
  for (const auto& [id, node] : view.nodes()) {
    // Where several links are broken, the best voter may have one of them.
    const bool may_lead = node.serves() || (view.is_up(id) && node.degradation == metadata::Degradation::kCutOff);
    if (!node.voter || !may_lead || liveness.reached_by(id, now) <= most) continue;
    most = liveness.reached_by(id, now);
    best = id;
  }
  if (!best) {
    better_since_.reset();
    return std::nullopt;
  }
  if (!better_since_) better_since_ = now;
  const bool follows_loss = lost_at_ && *better_since_ - *lost_at_ < limits::kSuspectAfter;
  return now - *better_since_ >= (follows_loss ? limits::kSuspectAfter : kReconnectsDifferBy) ? best : std::nullopt;
}

}  // namespace walrus::controller
