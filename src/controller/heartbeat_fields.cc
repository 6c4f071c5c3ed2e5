#include "controller/heartbeat_fields.h"

#include <algorithm>
#include <utility>

#include "peer.pb.h"

namespace walrus::controller {

metadata::Degradation known_degradation(std::uint32_t number) {
  if (number == std::to_underlying(metadata::Degradation::kLinkSlow)) return metadata::Degradation::kLinkSlow;
  return static_cast<metadata::Degradation>(
      std::min<std::uint32_t>(number, std::to_underlying(metadata::Degradation::kDiskFailing)));
}

PaceReport pace_report_in(const peer::Heartbeat& heartbeat) {
  return {.queued_for = nodes_in(heartbeat.queued_for()),
          .proven_rate = {heartbeat.proven_send_rate(), heartbeat.proven_receive_rate()},
          .is_late = heartbeat.shard_is_late()};
}

void write_pace_report(const PaceReport& report, peer::Heartbeat& heartbeat) {
  for (const NodeId node : report.queued_for) heartbeat.add_queued_for(node.value());
  heartbeat.set_proven_send_rate(report.proven_rate.sent);
  heartbeat.set_proven_receive_rate(report.proven_rate.received);
  heartbeat.set_shard_is_late(report.is_late);
}

LinkReport report_of(const Links& links, io::TimePoint now) {
  LinkReport report;
  for (const auto& [peer, link] : links) {
    if (link.is_unstable(now)) report.unstable.push_back(peer);
    if (link.peer_keeps_crashing(now)) report.crashing.push_back(peer);
    if (link.works_both_ways(now)) ++report.reached;
  }
  return report;
}

}  // namespace walrus::controller
