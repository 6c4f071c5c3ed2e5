// Nodes as Kafka clients see them: with the advertised address of the listener that the client connected to. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "kafka/api.h"
#include "kafka_protocol/metadata.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

inline std::int32_t broker_id(NodeId node) { return static_cast<std::int32_t>(node.value()); }

/// Ids for replicas that have no node: -1, -2 and so on.
std::vector<std::int32_t> placeholder_ids(std::size_t count);

/// `address` is host:port.
MetadataResponse::Node broker_at(NodeId id, std::string_view address, std::string_view rack = {});

/// Empty when the node has no address for this client. The node need not be up.
std::optional<MetadataResponse::Node> find_broker(const Context& context, std::string_view listener,
                                                  const metadata::View& view, NodeId id);
inline std::optional<MetadataResponse::Node> find_broker(const Context& context, const Caller& caller,
                                                         const metadata::View& view, NodeId id) {
  return find_broker(context, caller.listener, view, id);
}
/// Like find_broker(), but also empty when the node is down. This node always counts as up.
std::optional<MetadataResponse::Node> find_live_broker(const Context& context, const Caller& caller,
                                                       const metadata::View& view, NodeId id);

}  // namespace walrus::kafka
