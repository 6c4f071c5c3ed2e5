#include "kafka/brokers.h"

#include <charconv>
#include <string>

#include "metadata/state/nodes/listeners.h"

namespace walrus::kafka {

std::vector<std::int32_t> placeholder_ids(std::size_t count) {
  std::vector<std::int32_t> ids(count);
  for (std::size_t i = 0; i < count; ++i) ids[i] = -1 - static_cast<std::int32_t>(i);
  return ids;
}

MetadataResponse::Node broker_at(NodeId id, std::string_view address, std::string_view rack) {
  const std::size_t colon = address.rfind(':');
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  MetadataResponse::Node broker{.id = broker_id(id), .host = std::string(host)};
  const std::string_view port = colon == std::string_view::npos ? "" : address.substr(colon + 1);
  std::from_chars(port.data(), port.data() + port.size(), broker.port);
  if (!rack.empty()) broker.rack = std::string(rack);
  return broker;
}

std::optional<MetadataResponse::Node> find_broker(const Context& context, std::string_view listener,
                                                  const metadata::View& view, NodeId id) {
  if (id == context.self) {  // the view may not know this node yet
    const Options& own = context.options;
    const auto named = own.listeners.find(listener);
    return broker_at(id, named != own.listeners.end() ? named->second : own.address, own.rack);
  }
  const metadata::NodeInfo* const node = view.find_node(id);
  if (node == nullptr || node->state == metadata::NodeState::kRemoved) return std::nullopt;
  const std::string_view address = metadata::kafka_address(*node, listener);
  return address.empty() ? std::nullopt : std::optional(broker_at(id, address, node->rack));
}

std::optional<MetadataResponse::Node> find_live_broker(const Context& context, const Caller& caller,
                                                       const metadata::View& view, NodeId id) {
  return id == context.self || view.is_up(id) ? find_broker(context, caller, view, id) : std::nullopt;
}

}  // namespace walrus::kafka
