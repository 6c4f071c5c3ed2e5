#include "kafka/redirects.h"

#include "kafka/brokers.h"

namespace walrus::kafka {

bool has_better_leader(const Context& context, const Caller& caller, const metadata::View& view,
                       const metadata::PartitionInfo& partition) {
  const metadata::NodeInfo* const leader = view.find_node(partition.last().leader);
  return leader != nullptr && leader->serves() && find_live_broker(context, caller, view, leader->id);
}

void send_away_if_detached(const Context& context, const Caller& caller) {
  const metadata::Contact& contact = context.metadata.contact();
  if (!contact.is_detached()) return;
  caller.stay->is_over = context.sent_away->decide({caller.address, caller.client_id, caller.stay->began},
                                                   contact.detached_at, context.loop.now());
}

}  // namespace walrus::kafka
