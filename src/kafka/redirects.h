// Sends Kafka clients away from a node whose links are bad. Other nodes forward requests instead. Loop thread only.
#pragma once

#include "kafka/api.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// The cluster has found that this node is cut off from another, or keeps failing.
inline bool has_bad_links(const Context& context, const metadata::View& view) {
  const metadata::NodeInfo* const self = view.find_node(context.self);
  return self != nullptr &&
         (self->degradation == metadata::Degradation::kCutOff || self->degradation == metadata::Degradation::kUnstable);
}

/// The client can reach the partition's leader, and that node is not degraded.
bool has_better_leader(const Context& context, const Caller& caller, const metadata::View& view,
                       const metadata::PartitionInfo& partition);

/// For a request that asks for the way: on a detached node its connection may end after the response (sent_away.h).
void send_away_if_detached(const Context& context, const Caller& caller);

}  // namespace walrus::kafka
