// Sends Kafka clients away from a node whose links are bad, or that is slow. Other nodes forward requests instead.
// Loop thread only.
#pragma once

#include <string_view>

#include "kafka/api.h"
#include "metadata/contact.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// A client whose requests are forwarded does not ask for the leader again for minutes, and would stay behind this
/// node's bad link or slow processor.
inline bool redirects_to_leaders(const Context& context, const metadata::View& view) {
  const metadata::NodeInfo* const self = view.find_node(context.self);
  if (self == nullptr || self->serves()) return false;
  return metadata::has_bad_links(view, context.self) || metadata::slows_its_traffic(self->degradation);
}

/// An overloaded node has no capacity to spare for forwarding. Only for idempotent batches: their producers retry, and
/// keep the order. A leader that rotates would be gone again soon.
inline bool is_too_busy_to_forward(const Context& context, const metadata::PartitionInfo& partition) {
  const NodeId leader = partition.last().leader;
  return leader != context.self && !partition.topic->rotates_leader && context.is_overloaded() &&
         !context.departed_nodes->has_just_returned(leader);
}

bool has_slow_link(const Context& context, const metadata::View& view);
/// After a redirect. The client's further requests may need many seconds on a slow link, only to be refused as well.
void end_connection_if_link_is_slow(const Context& context, const Caller& caller, const metadata::View& view);

/// The client can reach the partition's leader, and that node is not degraded.
bool has_better_leader(const Context& context, const Caller& caller, const metadata::View& view,
                       const metadata::PartitionInfo& partition);

/// The node that a detached coordinator names for a group or transactional id.
NodeId coordinator_elsewhere(const Context& context, const metadata::View& view, std::string_view name);

/// For a request that asks for the way: on a detached node its connection may end after the response (sent_away.h).
void send_away_if_detached(const Context& context, const Caller& caller);

}  // namespace walrus::kafka
