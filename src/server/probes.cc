#include "server/probes.h"

#include <fmt/core.h>

#include "metadata/state/nodes/degradation.h"

namespace walrus::server {

std::string probe_failure(http::Probe probe, const ProbedServer& server) {
  metadata::MetadataService& metadata = server.node.metadata();
  if (probe != http::Probe::kHealth && server.is_stopping) return "it is stopping";
  if (!metadata.ready() || !metadata.status().leader_id) return "no Raft leader known";
  if (!metadata.client().in_contact()) return "it cannot reach the Raft leader";
  const metadata::ViewPtr view = server.node.view();
  for (const NodeId node : metadata.client().contact().unreachable) {
    const metadata::NodeInfo* const other = view->find_node(node);
    if (other != nullptr && other->serves()) return fmt::format("it is cut off from node {}", node);
  }
  const std::int64_t expires = server.security.certificates().expires();
  if (expires != 0 && expires < server.now_ms / 1000) return "its certificate has expired";
  if (probe == http::Probe::kCaughtUp && !server.has_caught_up) return "its replicas are catching up";
  if (probe == http::Probe::kCaughtUp && server.security.awaits_keys()) {
    return "it has no keys of an identity provider yet";
  }
  if (probe != http::Probe::kHealth) return {};  // a degraded node still passes requests on
  const metadata::NodeInfo* self = view->find_node(server.node.id());
  return self != nullptr ? std::string(metadata::reason_of(self->degradation)) : std::string();
}

}  // namespace walrus::server
