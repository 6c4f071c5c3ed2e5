// The settings of this node that the node table has: listeners, rack and budget. Each is recorded from a metadata level
// on. Pure.
#pragma once

#include <cstdint>

#include "metadata.pb.h"
#include "metadata/service/metadata_service.h"
#include "metadata/state/budget.h"
#include "metadata/state/nodes/listeners.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {

inline bool settings_differ(const MetadataServiceOptions& own, const NodeInfo& listed, std::uint32_t level) {
  return (level_has(level, Feature::kKafkaPort) && listed.kafka_address != own.kafka_address) ||
         (level_has(level, Feature::kListenersAndRacks) &&
          (listed.listeners != own.listeners || listed.rack != own.rack)) ||
         (level_has(level, Feature::kBudget) && listed.metadata_bytes != own.metadata_bytes);
}

inline SetListener own_settings(const MetadataServiceOptions& own, std::uint32_t level) {
  SetListener command;
  command.set_node_id(own.node_id.value());
  command.set_disk_id(uuid_bytes(own.disk_id));
  command.set_kafka_address(own.kafka_address);
  if (level_has(level, Feature::kListenersAndRacks)) {
    write_listeners(own.listeners, *command.mutable_listeners());
    command.set_rack(own.rack);
  }
  if (level_has(level, Feature::kBudget)) command.set_metadata_bytes(own.metadata_bytes);
  return command;
}

}  // namespace walrus::metadata
