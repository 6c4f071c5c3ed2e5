// The addresses by which Kafka clients reach a node. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

using ListenerList = google::protobuf::RepeatedPtrField<NamedListener>;

inline NamedListeners read_listeners(const ListenerList& list) {
  NamedListeners listeners;
  for (const NamedListener& listener : list) listeners[listener.name()] = listener.address();
  return listeners;
}

inline void write_listeners(const NamedListeners& listeners, ListenerList& list) {
  for (const auto& [name, address] : listeners) {
    NamedListener& listener = *list.Add();
    listener.set_name(name);
    listener.set_address(address);
  }
}

/// The node's address for a client that connects through `listener`; empty when the node has no listener of that name.
/// Where either side has no names the first listener is used, so that names can be introduced node by node.
inline std::string_view kafka_address(const NodeInfo& node, std::string_view listener) {
  if (listener.empty() || node.listeners.empty()) return node.kafka_address;
  const auto found = node.listeners.find(listener);
  return found == node.listeners.end() ? std::string_view() : found->second;
}

}  // namespace walrus::metadata
