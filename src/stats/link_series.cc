#include "stats/link_series.h"

#include <string>

namespace walrus::stats {

void add_link_series(Exposition& out, const NodeMetrics& metrics) {
  const auto peer = [](const health::LinkFacts& link) { return label("peer", std::to_string(link.peer.value())); };
  out.gauge("detached", "1 while this node sends its clients to other nodes", metrics.is_detached ? 1 : 0);
  out.family("peer_up", "gauge", "1 while small and large messages of this node reach the other one");
  for (const auto& link : metrics.links) out.sample(peer(link), works(link.state) ? 1 : 0);
  out.family("peer_round_trip_seconds", "gauge", "duration of the last call to the other node");
  for (const auto& link : metrics.links) {
    if (works(link.state)) out.sample(peer(link), static_cast<double>(link.round_trip_us) / 1e6);
  }
  out.family("peer_failures_total", "counter", "times that the link to the other node has stopped working");
  for (const auto& link : metrics.links) out.sample(peer(link), link.failures);
  out.family("peer_corrupt_frames_total", "counter", "frames from the other node with a wrong checksum or length");
  for (const auto& link : metrics.links) out.sample(peer(link), link.corrupt_frames);
}

}  // namespace walrus::stats
