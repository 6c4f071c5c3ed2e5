#include "kafka/redirects.h"

#include <vector>

#include "kafka/brokers.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::kafka {

bool has_slow_link(const Context& context, const metadata::View& view) {
  const metadata::NodeInfo* const self = view.find_node(context.self);
  return self != nullptr && self->degradation == metadata::Degradation::kLinkSlow;
}

void end_connection_if_link_is_slow(const Context& context, const Caller& caller, const metadata::View& view) {
  if (has_slow_link(context, view)) caller.stay->is_over = true;
}

bool has_better_leader(const Context& context, const Caller& caller, const metadata::View& view,
                       const metadata::PartitionInfo& partition) {
  const metadata::NodeInfo* const leader = view.find_node(partition.last().leader);
  return leader != nullptr && leader->serves() && find_live_broker(context, caller, view, leader->id);
}

NodeId coordinator_elsewhere(const Context& context, const metadata::View& view, std::string_view name) {
  std::vector<NodeId> others;
  for (const auto& [id, node] : view.nodes()) {
    if (id != context.self && view.is_up(id)) others.push_back(id);
  }
  // In a large cluster the successor may be detached as well, and name this node. Any attached node ends that circle.
  if (others.size() > 2 && context.loop.random() % 2 == 0) return others[context.loop.random() % others.size()];
  return metadata::next_coordinator(view, name, context.self);  // the choice of the other nodes
}

void send_away_if_detached(const Context& context, const Caller& caller) {
  const metadata::Contact& contact = context.metadata.contact();
  if (!contact.is_detached()) return;
  caller.stay->is_over = context.sent_away->decide({caller.address, caller.client_id, caller.stay->began},
                                                   contact.detached_at, context.loop.now());
}

}  // namespace walrus::kafka
