// Sends Kafka clients away from a node whose links are bad. Other nodes forward requests instead. Loop thread only.
#pragma once

#include <string_view>

#include "kafka/api.h"
#include "metadata/contact.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

inline bool has_bad_links(const Context& context, const metadata::View& view) {
  return metadata::has_bad_links(view, context.self);
}

/// The client can reach the partition's leader, and that node is not degraded.
bool has_better_leader(const Context& context, const Caller& caller, const metadata::View& view,
                       const metadata::PartitionInfo& partition);

/// The node that a detached coordinator names for a group or transactional id.
NodeId coordinator_elsewhere(const Context& context, const metadata::View& view, std::string_view name);

/// For a request that asks for the way: on a detached node its connection may end after the response (sent_away.h).
void send_away_if_detached(const Context& context, const Caller& caller);

}  // namespace walrus::kafka
